/** A page's ways to load a file. Each resolves with all that it could observe, without what depends on timing. */
export const LOADERS = `
async function sha256Of(bytes) {
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

function isLasting(header) {
  return !/^(date|connection|keep-alive)\\b/.test(header);
}

async function readByob(body) {
  const reader = body.getReader({ mode: "byob" });
  const parts = [];
  for (let read; !(read = await reader.read(new Uint8Array(100000))).done; ) parts.push(read.value);
  return new Blob(parts).arrayBuffer();
}

/** how: "abort" after the headers, or "byob" to read into buffers of its own. */
async function byFetch(url, how) {
  const seen = {};
  const abort = new AbortController();
  try {
    const response = await fetch(url, { signal: abort.signal });
    const { status, statusText, type, redirected, ok } = response;
    const headers = [...response.headers].filter(([name]) => isLasting(name));
    Object.assign(seen, { status, statusText, type, redirected, ok, headers, url: response.url });
    const reading = how === "byob" ? readByob(response.body) : response.arrayBuffer();
    if (how === "abort") setTimeout(() => abort.abort(), 100);
    seen.sha256 = await sha256Of(await reading);
    seen.bodyUsed = response.bodyUsed;
  } catch (error) {
    seen.error = error.name;
  }
  return seen;
}

/** Its own properties would be those of an imitation. */
async function byXhr(url) {
  const xhr = Object.assign(new XMLHttpRequest(), { responseType: "arraybuffer" });
  xhr.open("GET", url);
  xhr.send();
  await new Promise((resolve) => (xhr.onloadend = resolve));
  return { status: xhr.status, own: Object.getOwnPropertyNames(xhr), sha256: await sha256Of(xhr.response) };
}

/** With "stack", also whether a trap names the module's URL, as it does only for the browser's own response. */
async function byWasm(url, stack) {
  const { module, instance } = await WebAssembly.instantiateStreaming(fetch(url));
  const seen = { sha256: await sha256Of(WebAssembly.Module.customSections(module, "x")[0]) };
  try {
    instance.exports.trap();
  } catch (error) {
    if (stack) seen.isNamed = error.stack.includes(url);
  }
  return seen;
}
`;
