/** The bounds of an import, in one place. */
export const importLimits = {
  /** Directories inside one another. */
  depth: 50,
  /** Of a file: what it is, is told from these. */
  beginningBytes: 16 * 1024,
  /** An mbox file is read in such pieces. */
  pieceBytes: 1024 * 1024,
  /** Of the line that begins a message in an mbox file. */
  separatorBytes: 512,
  /** Of a field with labels. */
  labelsBytes: 64 * 1024,
  /** For another program to unpack one message. */
  unpackMs: 60_000,
  /** Messages that one FETCH asks for. */
  fetchedAtOnce: 100,
  /** Connections that are lost one after the other with no message between; then a folder is given up. */
  lossesInARow: 1_000,
  /** Lines of the report in the command's answer; a longer one is also written to a file. */
  reportedLines: 10_000,
  /** Between two lines of progress. */
  progressFiles: 5_000,
};
