/** The skip link would overwrite the URL's fragment, which holds the secret. */
export function keepFragment(): void {
  document.querySelector(".skip")?.addEventListener("click", (event) => {
    event.preventDefault();
    document.querySelector<HTMLElement>("main")?.focus();
  });
}
