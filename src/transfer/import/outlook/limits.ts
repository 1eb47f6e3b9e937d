/** The bounds of an import from Outlook's data files. */
export const outlookImportLimits = {
  /** The nesting depth of folders. Deeper ones are imported at the top. */
  folderDepth: 50,
  /** The folders around a mailbox in an eDiscovery export. */
  exportDepth: 4,
  /** X.500 names that are learnt from one file, or remembered of one import. */
  x500Names: 100_000,
  x500NameCharacters: 1_000,
  /** Earlier imports of one mailbox whose different addresses are remembered. */
  rememberedImports: 8,
  /** People without a mail address, or with a damaged name, that the report names. */
  reportedPeople: 100,
  /** A subject, or a reason, in the report. */
  reportedCharacters: 200,
  /** The interval between two progress lines. */
  progressEveryMs: 1_000,
};
