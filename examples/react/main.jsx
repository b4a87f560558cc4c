import { Rivulet } from "@rivulet/sdk";
import { StrictMode, useEffect, useState } from "react";
import { createRoot } from "react-dom/client";

// One for the whole app. Where a server renders the page, it does nothing.
// Without patienceMs, a small file comes from the origin before a peer connects.
const rivulet = new Rivulet({ signal: "ws://localhost:8787", manifest: "/rivulet.json", patienceMs: 3000 });

function Picture({ src, alt }) {
  const [url, setUrl] = useState();
  useEffect(() => {
    const leaving = new AbortController();
    const loading = rivulet.fetch(src, { signal: leaving.signal }).then((response) => response.blob());
    loading
      .then((blob) => setUrl(URL.createObjectURL(blob)))
      .catch(() => leaving.signal.aborted || setUrl(src));
    return () => leaving.abort();
  }, [src]);
  useEffect(() => () => URL.revokeObjectURL(url), [url]);
  return <img src={url} alt={alt} width="100%" />;
}

function Offload() {
  const [stats, setStats] = useState(rivulet.stats);
  useEffect(() => rivulet.on("stats", setStats), []);
  return <p>{Math.round(100 * stats.offloadRatio)} % came from other viewers.</p>;
}

createRoot(document.querySelector("main")).render(
  <StrictMode>
    <Picture src="/alps.jpg" alt="Mountains at dawn" />
    <Offload />
  </StrictMode>,
);
