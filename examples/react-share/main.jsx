import { StrictMode, useRef, useState } from "react";
import { createRoot } from "react-dom/client";
import { HashRouter, Link, Route, Routes } from "react-router";
import { ShareDialog } from "./ShareDialog.jsx";

function Notes({ onSend }) {
  const [text, setText] = useState("Hello from React.");
  return (
    <>
      <h1>Notes</h1>
      <textarea aria-label="Note" rows={6} value={text} onChange={({ target }) => setText(target.value)} />
      <button type="button" onClick={() => onSend([new File([text], "note.txt")])}>
        Send this note
      </button>
    </>
  );
}

function App() {
  const files = useRef(null);
  return (
    <HashRouter>
      <nav>
        <Link to="/">Home</Link>
        <Link to="/notes">Notes</Link>
        {/* Outside the routes, because unmounting the element would end its transfer. */}
        <ShareDialog ref={files} />
      </nav>
      <Routes>
        <Route path="/" element={<h1>File sharing in React</h1>} />
        <Route path="/notes" element={<Notes onSend={(list) => files.current.send(list)} />} />
      </Routes>
    </HashRouter>
  );
}

createRoot(document.querySelector("main")).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
