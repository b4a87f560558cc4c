/** The layouts for a phone, and for a sidebar. */
export const NARROW = `
@container (max-width: 480px) {
  /* Its icon is enough where the names need the room; its name is still there for those who listen. */
  .row-end .button span {
    display: none;
  }

  .row-end .button {
    min-inline-size: 44px;
  }

  .card-box {
    padding-inline: 16px;
  }

  .state .buttons .button {
    flex: 1 1 auto;
    padding-inline: 13px;
  }

  .empty .buttons .button,
  .end .buttons .button {
    flex: 1 1 auto;
  }

  .file-row {
    grid-template-columns: auto minmax(0, 1fr) auto;
    padding-block: 6px;
  }

  .file-row > .size {
    grid-column: 2;
    grid-row: 2;
    margin: 0;
    white-space: normal;
  }

  .row-end {
    grid-column: 3;
    grid-row: 1 / 3;
  }
}

@container (max-width: 320px) {
  .staging,
  .empty,
  .empty .button {
    padding-inline: 8px;
  }

  .staged li {
    grid-template-columns: auto minmax(0, 1fr) auto;
    gap: 0 8px;
    padding-block: 6px;
  }

  .staged .size {
    grid-area: 2 / 2;
  }

  .staged .button {
    grid-area: 1 / 3 / 3;
  }

  .field-row {
    flex-direction: column;
  }
}
`;
