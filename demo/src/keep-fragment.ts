/** "Skip to the content" would put its own name where the link's secret is. */
export function keepFragment(): void {
  document.querySelector(".skip")?.addEventListener("click", (event) => {
    event.preventDefault();
    document.querySelector<HTMLElement>("main")?.focus();
  });
}
