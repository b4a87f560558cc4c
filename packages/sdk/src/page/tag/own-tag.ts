/**
 * The element that loaded this script. Browsers do not say which one loaded a module: then it is the one with our
 * attributes, or with our name. Undefined when this script is part of another one.
 */
export function ownTag(): HTMLScriptElement | undefined {
  const { currentScript } = document;
  if (currentScript instanceof HTMLScriptElement) return currentScript;
  const scripts = [...document.querySelectorAll<HTMLScriptElement>("script[src],script[type=module]")];
  const find = (selector: string) => scripts.find((script) => script.matches(selector));
  return find("[data-signal],[data-manifest],[data-engine]") ?? find("[src*=rivulet]");
}
