/** Buttons, fields, progress bars and the confirmation dialog. */
export const CONTROLS = `
.buttons {
  display: flex;
  flex-wrap: wrap;
  gap: 10px;
}

.button {
  display: inline-flex;
  align-items: center;
  justify-content: center;
  gap: 8px;
  min-block-size: 44px;
  padding: 8px 18px;
  border: 1px solid var(--_line);
  border-radius: calc(var(--_radius) * 0.75);
  background: var(--_surface);
  color: var(--_ink);
  font: inherit;
  font-size: 0.94em;
  font-weight: 550;
  line-height: 1.25;
  text-decoration: none;
  cursor: pointer;
  transition:
    background-color 0.15s,
    border-color 0.15s;
}

.button:hover {
  border-color: var(--_muted);
}

.button.primary {
  border-color: transparent;
  background: var(--_accent);
  color: var(--_on-accent);
}

.button.primary:hover {
  background: var(--_accent-hover);
}

.button.quiet,
.button.icon-only {
  border-color: transparent;
  background: transparent;
}

.button.quiet:hover,
.button.icon-only:hover {
  background: var(--_sunken);
}

.button.icon-only {
  min-inline-size: 44px;
  padding: 8px;
  color: var(--_muted);
}

.button:disabled {
  border-color: var(--_line);
  background: var(--_sunken);
  color: var(--_muted);
  cursor: default;
}

.field {
  flex: 1 1 auto;
  min-inline-size: 0;
  inline-size: 100%;
  min-block-size: 44px;
  padding: 8px 13px;
  border: 1px solid var(--_field-line);
  border-radius: calc(var(--_radius) * 0.75);
  background: var(--_surface);
  color: var(--_ink);
  font: inherit;
  /* Phones zoom in on a smaller one. */
  font-size: max(1em, 16px);
  text-overflow: ellipsis;
}

.field::placeholder {
  color: var(--_muted);
  opacity: 1;
}

.field[aria-invalid] {
  border-color: var(--_danger);
}

.field-row {
  display: flex;
  gap: 8px;
}

.password {
  display: grid;
  gap: 6px;
}

.password label {
  font-size: 0.92em;
  font-weight: 550;
}

.password .button[aria-pressed="true"] {
  background: var(--_sunken);
}

.complaint {
  color: var(--_danger);
  font-size: 0.92em;
}

.complaint:empty {
  display: none;
}

.check {
  display: flex;
  align-items: center;
  gap: 10px;
  min-block-size: 44px;
  cursor: pointer;
}

.check input {
  inline-size: 18px;
  block-size: 18px;
  accent-color: var(--_accent);
}

progress {
  appearance: none;
  display: block;
  inline-size: 100%;
  block-size: 6px;
  border: 0;
  border-radius: 999px;
  overflow: hidden;
  background: var(--_sunken);
  color: var(--_accent);
}

progress::-webkit-progress-bar {
  background: var(--_sunken);
}

progress::-webkit-progress-value {
  border-radius: 999px;
  background: var(--_accent);
  transition: inline-size 0.25s linear;
}

progress::-moz-progress-bar {
  border-radius: 999px;
  background: var(--_accent);
}

@media (prefers-reduced-motion: reduce) {
  progress::-webkit-progress-value {
    transition: none;
  }
}

.question {
  max-inline-size: min(448px, calc(100vw - 32px));
  padding: 24px;
  border: 1px solid var(--_line);
  border-radius: var(--_radius);
  background: var(--_surface);
  color: var(--_ink);
  box-shadow: var(--_shadow);
}

.question::backdrop {
  background: rgb(6 14 12 / 55%);
}

.question h2 {
  font-size: 1.2em;
  letter-spacing: -0.01em;
}

.question p {
  margin-block-start: 8px;
  margin-block-end: 20px;
  color: var(--_muted);
}

.question .buttons {
  justify-content: flex-end;
}
`;
