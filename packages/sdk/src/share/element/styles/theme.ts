/** Each public colour, `--rivulet-NAME`, with its private name and its defaults for light and dark pages. */
const COLOURS = [
  ["accent", "accent", "#0a7868", "#3fcdb4"],
  ["on-accent", "on-accent", "#ffffff", "#06201b"],
  ["text", "ink", "#13201e", "#e7efec"],
  ["muted", "muted", "#566663", "#9fb2ad"],
  ["background", "surface", "#ffffff", "#141d1c"],
  ["border", "line", "#d9e0dd", "#26332f"],
  ["danger", "danger", "#a83226", "#f3998c"],
] as const;

function colours(defaultOf: (light: string, dark: string) => string): string {
  return COLOURS.map(
    ([name, own, light, dark]) => `--_${own}: var(--rivulet-${name}, ${defaultOf(light, dark)});`,
  ).join("\n");
}

/** Each derived colour: its name, what it is mixed of, and what stands in for it without `color-mix`, as on TVs. */
const TINTS = [
  ["sunken", "var(--_ink) 7%, var(--_surface)", "#8882"],
  ["field-line", "var(--_muted) 78%, var(--_surface)", "var(--_muted)"],
  ["accent-hover", "var(--_accent) 88%, var(--_ink)", "var(--_accent)"],
  ["calm-back", "var(--_accent) 8%, var(--_surface)", "var(--_surface)"],
  ["calm-line", "var(--_accent) 28%, var(--_surface)", "var(--_line)"],
  ["drop-back", "var(--_calm-back) 45%, var(--_surface)", "var(--_surface)"],
  ["drop-line", "var(--_accent) 45%, var(--_line)", "var(--_line)"],
  ["bad-back", "var(--_danger) 8%, var(--_surface)", "var(--_surface)"],
  ["bad-line", "var(--_danger) 40%, var(--_surface)", "var(--_danger)"],
  ["warn-back", "#de8a2d 12%, var(--_surface)", "var(--_surface)"],
  ["warn-line", "#de8a2d 50%, var(--_surface)", "#de8a2d"],
] as const;

function tints(isMixed: boolean): string {
  return TINTS.map(
    ([name, mix, plain]) => `--_${name}: ${isMixed ? `color-mix(in srgb, ${mix})` : plain};`,
  ).join("\n");
}

/**
 * Colours and resets. The defaults follow the page's `color-scheme`, so that the element is dark only on a dark page. Fonts
 * are inherited. Other sizes are in px, because many sites redefine the rem.
 */
export const THEME = `
:host {
  display: block;
  inline-size: 100%;
}

:host([hidden]) {
  display: none;
}

/* A size container has no width of its own. In this grid it asks for 600 px, and shrinks where there is less, like an image. */
.frame {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  text-align: start;
}

.root {
  ${colours((light) => light)}
  --_radius: var(--rivulet-radius, 14px);
  --_percent: 1vw;
  ${tints(false)}
  --_shadow: 0 1px 2px rgb(0 0 0 / 6%), 0 10px 30px -12px rgb(0 0 0 / 18%);
  position: relative;
  inline-size: 100%;
  max-inline-size: 1152px;
  margin-inline-start: auto;
  margin-inline-end: auto;
  container-type: inline-size;
  contain-intrinsic-inline-size: 600px;
  line-height: 1.5;
  text-align: -webkit-match-parent;
  text-align: match-parent;
}

@supports (width: 1cqi) {
  .root {
    --_percent: 1cqi;
  }
}

@supports (color: color-mix(in srgb, red, red)) {
  .root {
    ${tints(true)}
  }
}

@supports (color: light-dark(red, red)) {
  .root {
    ${colours((light, dark) => `light-dark(${light}, ${dark})`)}
  }
}

*,
::before,
::after {
  box-sizing: border-box;
}

h2,
h3,
p,
figure,
ul {
  margin: 0;
  padding: 0;
  list-style: none;
}

/* Each text has its own direction, and the page's alignment: a right-to-left page may have English texts. */
h2,
h3,
p,
label,
strong,
figcaption,
.button > span,
.size,
.person {
  unicode-bidi: plaintext;
}

h2 {
  line-height: 1.15;
  letter-spacing: -0.02em;
  font-weight: 650;
}

[hidden] {
  display: none !important;
}

:focus-visible:not([tabindex="-1"]) {
  outline: 2px solid var(--_accent);
  outline-offset: 3px;
}

[tabindex="-1"] {
  outline: none;
}

@media (prefers-reduced-motion: reduce) {
  * {
    animation: none !important;
    transition: none !important;
  }
}
`;
