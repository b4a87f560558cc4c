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

/** end: "abort" or "reopen" at the first progress event, or "timeout". */
function byXhr(url, responseType, end) {
  const xhr = new XMLHttpRequest();
  const events = [];
  const note = (text) => events.includes(text) || events.push(text);
  let loadedBefore = 0;
  return new Promise((resolve) => {
    const finish = async () => {
      const { readyState, status, statusText, responseURL, response } = xhr;
      const headers = xhr.getAllResponseHeaders().split("\\r\\n").filter(isLasting).sort();
      const body = response instanceof Blob ? await response.arrayBuffer() : response;
      const head = { status, statusText, responseURL, headers, etag: xhr.getResponseHeader("ETag") };
      const result = { ...head, type: response?.type, sha256: body && (await sha256Of(body)) };
      // Against the standard, Firefox keeps the URL and the headers of a request that has failed.
      const isLeftOver = status === 0 && navigator.userAgent.includes("Firefox");
      resolve({ events, readyState, status, ...(!isLeftOver && result) });
    };
    // Whether data arrives before a timeout or an error depends on timing.
    const isSteady = end !== "timeout" && !url.includes("cut");
    xhr.onreadystatechange = () => (isSteady || xhr.readyState % 3 === 1) && note("state " + xhr.readyState + " " + xhr.status);
    for (const type of ["loadstart", "load", "error", "abort", "timeout", "loadend"])
      xhr.addEventListener(type, ({ loaded, total }) => note(type === "load" ? type + " " + loaded + "/" + total : type));
    xhr.onprogress = ({ loaded, total, lengthComputable }) => {
      if (loaded < loadedBefore) note("progress went back");
      loadedBefore = loaded;
      if (isSteady && loaded > 0) note("progress of " + total + " " + lengthComputable);
      if (end === "abort") xhr.abort();
      if (end !== "reopen") return;
      xhr.open("GET", "/empty.html");
      finish();
    };
    xhr.onloadend = () => setTimeout(finish);
    xhr.open("GET", url);
    xhr.responseType = responseType;
    if (end === "timeout") xhr.timeout = 500;
    xhr.send();
  });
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
