/** The limits of the readers of Outlook's formats. */

/** An RTF body after decompression. Its pictures are written as hex digits, so it can be larger than a whole mail. */
export const MAX_RTF_BYTES = 64 * 1_048_576;
/** The nesting depth of groups. Word needs about ten. */
export const MAX_RTF_DEPTH = 1_000;
export const MAX_RTF_FONTS = 4_096;
export const MAX_RTF_PICTURES = 500;
export const MAX_RTF_COLOURS = 4_096;
/** Deeper tables join the table around them. */
export const MAX_RTF_TABLE_DEPTH = 16;
/** The cells of a row whose format is kept. Word allows 63. */
export const MAX_RTF_COLUMNS = 1_000;
/** The HTML of a rich text body, in all and for each byte of the RTF. A body that needs more becomes plain text. */
export const MAX_RTF_HTML_CHARACTERS = 16 * 1_048_576;
export const MAX_HTML_PER_RTF_BYTE = 64;
/** The target of a link in a body, and the start of its text that is compared with it. */
export const MAX_LINK_CHARACTERS = 8_192;

/** For all winmail.dat parts of one message together, with everything inside them. */
export const tnefLimits = {
  /** Each part, and each message or further winmail.dat inside one, counts with its size. */
  bytes: 128 * 1_048_576,
  /** The number of such parts, messages and nested winmail.dat files. */
  streams: 200,
  attachments: 1_000,
  /** Meeting mails that get their parties from a message's header, which can have thousands. */
  meetings: 4,
  /** Attributes, recipients and the values of properties. */
  values: 200_000,
  /** All bodies, after decompression. */
  bodyBytes: 8 * 1_048_576,
  /**
   * Like `bodyBytes`, for a meeting on its way to the calendar, which is converted on the thread that serves clients.
   */
  meetingBodyBytes: 262_144,
  /** The characters of each body. Converting it must fit into the heap of the thread that indexes mail. */
  bodyCharacters: 1_048_576,
  /** The HTML of all rich text bodies. Each counts with the most that it may become. */
  htmlCharacters: 16 * 1_048_576,
  /** The total size of all properties other than bodies and files, and the size of a single one. */
  otherBytes: 4 * 1_048_576,
  propertyBytes: 262_144,
  /** The nesting depth of attached messages. */
  itemDepth: 10,
  /** The nesting depth of winmail.dat files. */
  fileDepth: 3,
  /** The text beside a winmail.dat is compared with the text inside up to this size. Larger ones are both shown. */
  comparedBytes: 1_048_576,
};
