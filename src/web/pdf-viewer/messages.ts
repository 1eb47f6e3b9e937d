/** What the webmail and the PDF viewer's frame send each other. */

export interface ViewerRequest {
  readonly bytes: ArrayBuffer;
  readonly texts: Readonly<Record<'title' | 'loading' | 'zoomIn' | 'zoomOut' | 'page', string>>;
  readonly language: string;
  readonly colorScheme: string;
}

/** `locked`: the file needs a password. `escape`: the user has pressed that key in the frame. */
export type ViewerEvent = 'ready' | 'failed' | 'locked' | 'escape';
