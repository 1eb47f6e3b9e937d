/** The bounds of the PDF viewer. */

export const viewerLimits = {
  /** The count below the pages still names all, and the download has them. */
  pages: 2_000,
  /** Of one page's canvas. Phones refuse larger ones. */
  canvasPixels: 16_000_000,
  /** Relative to the frame's width. */
  zooms: [0.5, 0.75, 1, 1.5, 2, 3, 4],
} as const;
