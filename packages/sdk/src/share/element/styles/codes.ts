/** The short code that a sender reads out, and the field for it. */
export const CODES = `
.code-view,
.code-shown {
  display: grid;
  gap: 10px;
}

.code-shown strong {
  display: block;
  color: var(--_ink);
  font-weight: 550;
  overflow-wrap: anywhere;
}

.code-shown [role="timer"] {
  font-variant-numeric: tabular-nums;
}

.code-shown .code {
  display: flex;
  flex-wrap: wrap;
  justify-content: center;
  gap: 0 0.45em;
  padding: 14px 8px;
  border: 1px solid var(--_calm-line);
  border-radius: calc(var(--_radius) * 0.75);
  background: var(--_calm-back);
  font-size: 1.55em;
  font-weight: 650;
  line-height: 1.3;
  user-select: all;
}

.code-shown .code :first-child {
  color: var(--_accent);
}

.code-outcome {
  display: flex;
  gap: 9px;
  padding: 11px 13px;
  border: 1px solid var(--_line);
  border-radius: calc(var(--_radius) * 0.75);
  background: var(--_sunken);
  font-size: 0.92em;
  overflow-wrap: anywhere;
}

.code-outcome .icon {
  margin-block-start: 2px;
}

.code-outcome[data-tone="done"] {
  border-color: var(--_calm-line);
  background: var(--_calm-back);
}

.code-outcome[data-tone="bad"] {
  border-color: var(--_bad-line);
  background: var(--_bad-back);
}

.code-form {
  display: grid;
  gap: 7px;
  padding: 16px 20px 20px;
  border-radius: calc(var(--_radius) * 1.4);
}

.code-form .field-row {
  gap: 10px;
}

.code-form label {
  font-weight: 600;
}

.code-form .complaint {
  overflow-wrap: anywhere;
}

/* On a phone, the drawing would push the field off the first screen. */
@container (max-width: 480px) {
  .staging .empty .streams {
    display: none;
  }
}
`;
