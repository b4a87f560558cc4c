/**
 * Ways to use a response, as source text. Each gets `get`, which requests a file under a URL of its own, and `abort`, which aborts
 * that request. `outcome` gives a promise's result, or the name of its error.
 */
const USES: Readonly<Record<string, string>> = {
  "a body is read once": `const r = await get("a.data");
    const before = stateOf(r), reading = r.arrayBuffer();
    return [before, r.bodyUsed, (await reading).byteLength, r.bodyUsed, await outcome(r.blob()), await outcome(() => r.clone())]`,
  "its bytes are a buffer of their own": `const r = await get("a.data"), copy = r.clone();
    const [a, b] = [await r.bytes(), await copy.arrayBuffer()];
    return [a.constructor.name, a.buffer.byteLength, a.buffer === b, b.byteLength, stateOf(r), stateOf(copy)]`,
  "an abort during arrayBuffer": `const r = await get("stalled.data"), reading = outcome(r.arrayBuffer());
    abort();
    return reading`,
  "a reader locks it": `const r = await get("a.data"), reader = r.body.getReader();
    const locked = [stateOf(r), await outcome(r.text()), await outcome(() => r.clone())];
    reader.releaseLock();
    return [locked, stateOf(r), (await r.blob()).size]`,
  "a clone is a response of its own": `const r = await get("a.data"), copy = r.clone();
    const [a, b] = await Promise.all([r.blob(), copy.blob()]);
    return [a.size, b.size, b.type, copy.url === r.url, copy.type, await outcome(() => copy.headers.set("a", "b"))]`,
  "a clone outlives the original": `const r = await get("a.data"), copy = r.clone();
    void r.body.cancel();
    return [stateOf(r), (await copy.blob()).size]`,
  "headers are immutable": `const r = await get("a.data");
    return [r.headers === r.headers, await outcome(() => r.headers.delete("etag")), (await r.blob()).type]`,
  "a body that does not parse": `return [await outcome((await get("a.data")).json()), await outcome((await get("a.data")).formData())]`,
  "it has no enumerable members": `const r = await get("a.data");
    return [Object.keys(r), JSON.stringify(r), String(r), r.constructor === Response, (await r.blob()).size]`,
  "the prototype's readers": `const r = await get("a.data");
    return (await Response.prototype.blob.call(Response.prototype.clone.call(r))).size`,
  "a borrowed reader reads its receiver": `const r = await get("a.data");
    return [await r.text.call(new Response("other")), (await r.blob()).size]`,
  "an abort before the read": `const r = await get("stalled.data");
    abort();
    return [await outcome(r.arrayBuffer()), r.bodyUsed, await outcome(r.text())]`,
  "an abort during a read": `const r = await get("stalled.data"), reader = r.body.getReader();
    await reader.read();
    abort();
    return [await outcome(drain(reader)), await outcome(reader.closed)]`,
  "an abort during formData": `const r = await get("stalled.form"), reading = outcome(r.formData());
    abort();
    return reading`,
  // Against the standard, Firefox's own `blob` drops the reason.
  "an abort with a reason": `const r = await get("stalled.data"), reading = outcome(drain(r.body.getReader()));
    abort(new RangeError());
    return reading`,
  "an abort after the end": `const r = await get("a.data"), reader = r.body.getReader();
    await drain(reader);
    abort();
    return [(await reader.read()).done, await outcome(reader.closed)]`,
  "a cancel": `const r = await get("stalled.data"), reader = r.body.getReader();
    await reader.read();
    await reader.cancel();
    return [(await reader.read()).done, stateOf(r)]`,
  "a body that breaks off": `return [await outcome((await get("cut.data")).blob()), await outcome(drain((await get("cut.data")).body.getReader()))]`,
  "compiling consumes it": `const r = await get("c.wasm");
    await WebAssembly.compileStreaming(r);
    return [r.bodyUsed, await outcome(r.arrayBuffer()), await outcome(WebAssembly.compileStreaming(r))]`,
  "nothing else reads it while it compiles": `const r = await get("stalled.wasm"), compiling = outcome(WebAssembly.compileStreaming(r));
    await new Promise((resolve) => setTimeout(resolve));
    const during = [r.bodyUsed, await outcome(() => r.clone())];
    abort();
    return [during, await compiling]`,
  "a locked one does not compile": `const r = await get("c.wasm"), reader = r.body.getReader();
    return [await outcome(WebAssembly.compileStreaming(r)), await drain(reader)]`,
  "another media type leaves it unread": `const r = await get("a.data");
    return [await outcome(WebAssembly.instantiateStreaming(r)), stateOf(r), (await r.arrayBuffer()).byteLength]`,
  "a module that is invalid": `const r = await get("invalid.wasm");
    return [await outcome(WebAssembly.compileStreaming(r)), r.bodyUsed]`,
};

/** A script that sets `window.seen` to what each use has observed. Its files are in the page's folder. */
export const RESPONSE_USES = `
  const outcome = async (run) => {
    try {
      return await (typeof run === "function" ? run() : run);
    } catch (error) {
      return error.name;
    }
  };
  const stateOf = ({ bodyUsed, body }) => ({ bodyUsed, locked: body.locked });
  const drain = async (reader) => {
    let bytes = 0;
    for (let read; !(read = await reader.read()).done; ) bytes += read.value.length;
    return bytes;
  };
  const uses = {${Object.entries(USES).map(([name, code]) => `"${name}": async (get, abort) => {${code}}`)}};
  (async () => {
    const seen = {};
    let requests = 0;
    for (const [name, use] of Object.entries(uses)) {
      const controller = new AbortController();
      const get = (file) => fetch(file + "?" + requests++, { signal: controller.signal });
      seen[name] = await outcome(use(get, (reason) => controller.abort(reason)));
    }
    window.seen = seen;
  })()`;
