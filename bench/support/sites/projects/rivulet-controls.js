/** `await Rivulet.controlled`, on a site that trades time for savings. Other sites wait for nothing. */
export async function rivuletControls() {
  const tag = document.querySelector("script[data-signal][data-patience-ms]");
  if (!tag) return;
  if (!globalThis.Rivulet) await new Promise((resolve) => tag.addEventListener("load", resolve));
  await globalThis.Rivulet.controlled;
}
