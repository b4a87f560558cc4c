/** The build puts this in the place of `import.meta.url`, which a classic script lacks. */
export const SCRIPT_URL: string | undefined =
  typeof document === "object" ? (document.currentScript as HTMLScriptElement | null)?.src : undefined;
