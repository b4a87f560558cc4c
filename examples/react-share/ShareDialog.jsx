import "@rivulet/sdk/rivulet-share.js";
import { useImperativeHandle, useRef, useState } from "react";

/** A button with the transfer's status, and the dialog that it opens. Closing the dialog does not end a transfer. */
export function ShareDialog({ ref }) {
  const dialog = useRef(null);
  const share = useRef(null);
  const [status, setStatus] = useState("");
  const open = () => dialog.current.showModal();

  useImperativeHandle(ref, () => ({
    async send(files) {
      const { running, link } = share.current;
      // Received files may still be unsaved.
      if (link && !confirm(running ? "End the running transfer?" : "Close the received files?")) return;
      await share.current.stop();
      open();
      await share.current.addFiles(files);
    },
  }));

  function showProgress({ detail: { state, doneBytes, totalBytes } }) {
    if (state === "receiving") setStatus(`${Math.floor((100 * doneBytes) / totalBytes)} %`);
  }

  return (
    <>
      <button type="button" onClick={open}>
        Files{status && `: ${status}`}
      </button>
      <dialog ref={dialog} aria-label="Files">
        <form method="dialog">
          <strong>Files</strong>
          <button type="submit">Close</button>
        </form>
        <rivulet-share
          ref={share}
          signal="ws://localhost:8787"
          page="#/"
          onrivulet-open={open}
          onrivulet-link={() => setStatus("sending")}
          onrivulet-progress={showProgress}
          onrivulet-end={({ detail }) => setStatus(detail.reason === "complete" ? "received" : "")}
        />
      </dialog>
    </>
  );
}
