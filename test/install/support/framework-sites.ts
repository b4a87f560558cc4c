/** A static site with a client-side router, whose home page links to a gallery of `IMAGES`. */
export interface FrameworkSite {
  readonly name: string;
  readonly packages: readonly string[];
  readonly files: Readonly<Record<string, string>>;
  /** The folder of the images. */
  readonly images: string;
  readonly build: string;
  readonly output: string;
  /** The gallery's HTML, if it is prerendered. */
  readonly gallery?: string;
  /** An expression that is true once the router handles clicks. */
  readonly isHydrated: string;
}

export const IMAGES = ["alps.jpg", "coast.jpg", "dunes.jpg"];

const GALLERY = IMAGES.map((name) => `<img src="/photos/${name}" alt="" width="400" height="300" />`).join(
  "",
);

const NEXT: FrameworkSite = {
  name: "next",
  packages: ["next@16", "react@19", "react-dom@19"],
  files: {
    "next.config.js": `export default { output: "export", images: { unoptimized: true } };`,
    "app/layout.js": "export default ({ children }) => <html><body>{children}</body></html>;",
    "app/page.js": `import Link from "next/link";
      export default () => <Link href="/gallery">Gallery</Link>;`,
    "app/gallery/page.js": `import Image from "next/image";
      export default () => <main>${GALLERY.replaceAll("<img", "<Image")}</main>;`,
  },
  images: "public/photos",
  build: "npx next build",
  output: "out",
  gallery: "/gallery.html",
  isHydrated: 'document.querySelector("next-route-announcer")',
};

const SVELTEKIT: FrameworkSite = {
  name: "sveltekit",
  packages: [
    "@sveltejs/kit@2",
    "@sveltejs/adapter-static@3",
    "@sveltejs/vite-plugin-svelte@6",
    "svelte@5",
    "vite@7",
  ],
  files: {
    "svelte.config.js": `import adapter from "@sveltejs/adapter-static";
      export default { kit: { adapter: adapter() } };`,
    "vite.config.js": `import { sveltekit } from "@sveltejs/kit/vite";
      export default { plugins: [sveltekit()] };`,
    "src/app.html": `<!doctype html><html><head><meta charset="utf-8">%sveltekit.head%</head>
      <body><div>%sveltekit.body%</div></body></html>`,
    "src/routes/+layout.js": "export const prerender = true;",
    "src/routes/+page.svelte": `<a href="/gallery">Gallery</a>`,
    "src/routes/gallery/+page.svelte": `<script>
        const photos = import.meta.glob("$lib/*.jpg", { eager: true, import: "default" });
      </script>
      {#each Object.values(photos) as src}<img {src} alt="" width="400" height="300" />{/each}`,
  },
  images: "src/lib",
  build: "npx vite build",
  output: "build",
  gallery: "/gallery.html",
  isHydrated: 'document.querySelector("#svelte-announcer")',
};

const astroPage = (body: string) => `---
import { ClientRouter } from "astro:transitions";
import { Picture } from "astro:assets";
const photos = Object.values(import.meta.glob("../photos/*.jpg", { eager: true, import: "default" }));
---
<html><head><meta charset="utf-8" /><ClientRouter /></head><body>${body}</body></html>`;

const ASTRO: FrameworkSite = {
  name: "astro",
  packages: ["astro@5"],
  files: {
    "src/pages/index.astro": astroPage(`<a href="/gallery/">Gallery</a>`),
    "src/pages/gallery.astro": astroPage(
      `{photos.map((src, at) => <Picture quality={90 + at} src={src} alt="" widths={[200, 400]} sizes="(max-width: 500px) 200px, 400px" />)}`,
    ),
  },
  images: "src/photos",
  build: "ASTRO_TELEMETRY_DISABLED=1 npx astro build",
  output: "dist",
  gallery: "/gallery/index.html",
  isHydrated: "history.state",
};

/** As `ng new` makes it: not prerendered, so the gallery is a lazy chunk without an HTML file. */
const ANGULAR: FrameworkSite = {
  name: "angular",
  packages: [
    ..."build cli common compiler compiler-cli core platform-browser router"
      .split(" ")
      .map((name) => `@angular/${name}@20`),
    ...["rxjs@7", "tslib@2", "typescript@5.9"],
  ],
  files: {
    "angular.json": JSON.stringify({
      version: 1,
      projects: {
        site: {
          projectType: "application",
          root: "",
          architect: {
            build: {
              builder: "@angular/build:application",
              options: {
                browser: "src/main.ts",
                index: "src/index.html",
                tsConfig: "tsconfig.json",
                assets: [{ glob: "**/*", input: "public" }],
                outputHashing: "all",
              },
            },
          },
        },
      },
    }),
    "tsconfig.json": JSON.stringify({
      compilerOptions: {
        target: "ES2022",
        module: "preserve",
        experimentalDecorators: true,
        skipLibCheck: true,
      },
      files: ["src/main.ts"],
    }),
    "src/index.html": `<!doctype html><html><head><meta charset="utf-8"><base href="/"></head>
      <body><app-root></app-root></body></html>`,
    "src/main.ts": `import { Component, provideZonelessChangeDetection } from "@angular/core";
      import { bootstrapApplication } from "@angular/platform-browser";
      import { provideRouter, RouterLink, RouterOutlet } from "@angular/router";
      @Component({
        selector: "app-root",
        imports: [RouterLink, RouterOutlet],
        template: '<a routerLink="/gallery">Gallery</a><router-outlet />',
      })
      class App {}
      const routes = [{ path: "gallery", loadComponent: () => import("./gallery").then((module) => module.Gallery) }];
      bootstrapApplication(App, { providers: [provideZonelessChangeDetection(), provideRouter(routes)] });`,
    "src/gallery.ts": `import { Component } from "@angular/core";
      @Component({ template: '${GALLERY.replaceAll('"/photos', '"photos')}' })
      export class Gallery {}`,
  },
  images: "public/photos",
  build: "NG_CLI_ANALYTICS=false npx ng build",
  output: "dist/site/browser",
  isHydrated: 'document.querySelector("a[href]")',
};

export const FRAMEWORK_SITES = [NEXT, SVELTEKIT, ASTRO, ANGULAR];
