export interface Serving {
  onAttributeChange(attribute: string): void;
  end(): void;
}

/** Serves the elements with `data-rivulet`. */
export interface ElementServer {
  serve(element: HTMLElement): Serving;
  /** In the capture phase of the document, and of each shadow root. */
  onEvent(event: Event): void;
}
