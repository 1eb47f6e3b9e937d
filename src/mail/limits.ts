/**
 * The limits of all mail parsers, none of which has a limit of its own. Messages are untrusted, are kept indefinitely
 * and are read many times, so every parser stops at a number from this table.
 */

/** Octets before the @ as written, quotes included (RFC 5321 4.5.3.1.1). */
export const MAX_LOCAL_PART_BYTES = 64;
/** RFC 5321 4.5.3.1.2. */
export const MAX_DOMAIN_BYTES = 255;
/** A path is at most 256 octets with its angle brackets (RFC 5321 4.5.3.1.3). */
export const MAX_ADDRESS_BYTES = 254;
/** Per mailbox, not counting its primary address. */
export const MAX_ALIASES = 200;
/**
 * RFC 1035 2.3.4. In Unicode a label has fewer characters than in the ASCII form
 * that DNS counts, but may have more octets.
 */
export const MAX_DOMAIN_LABEL_CHARACTERS = 63;

/** Domains in which a postmaster is looked for. */
export const MAX_POSTMASTER_DOMAINS = 20;

/** The fields of one header that are parsed. Later ones are still stored, but are ignored. */
export const MAX_HEADER_FIELDS = 100_000;
/** The bytes of one header that are parsed. */
export const MAX_HEADER_BYTES = 8 * 1_048_576;
/** Bytes of one unstructured value (a subject, a message id) that are taken into an envelope or a part. */
export const MAX_HEADER_TEXT_BYTES = 65_536;

/** The length of an outgoing line, without its line end (RFC 5321 4.5.3.1.6). */
export const MAX_LINE_BYTES = 998;
/** A header is repaired in one step, so a larger one is sent unchanged. */
export const MAX_REPAIRED_HEADER_BYTES = 262_144;

/** A word in a field that a delivery adds: with the field's name it fits into one line (RFC 5322 2.1.1). */
export const MAX_TRACE_WORD_BYTES = 960;
export const MAX_TRACE_FIELD_BYTES = 4_096;
/** The total size of the fields that a delivery adds. */
export const MAX_TRACE_HEADER_BYTES = 16_384;

/** Addresses per list in the envelope that is stored with a message. */
export const MAX_ADDRESSES = 1_000;
/**
 * Addresses per list when an envelope is parsed again because it exceeds MAX_ADDRESSES. Real mail has thousands at
 * most.
 */
export const MAX_WHOLE_ADDRESSES = 20_000;
export const MAX_WHOLE_TEXT_BYTES = 1_048_576;
/** Addresses that are parsed or encoded between two chances to yield. */
export const ADDRESSES_PER_STEP = 256;

/** Parameters of one Content-Type or Content-Disposition, continuations counted one by one. */
export const MAX_PARAMETERS = 100;
export const MAX_PARAMETER_VALUE_CHARACTERS = 8_192;
/** Tags of one Content-Language. */
export const MAX_LANGUAGES = 100;
/** RFC 2046 allows 70, but some programs write more. A longer boundary is ignored. */
export const MAX_BOUNDARY_BYTES = 1_000;

/** The nesting depth of multiparts and messages. */
export const MAX_PART_DEPTH = 100;
export const MAX_PARTS = 10_000;

/** Octets of a keyword (RFC 8621 4.1.1). */
export const MAX_KEYWORD_BYTES = 255;
/** Keywords on one message. */
export const MAX_KEYWORDS = 100;

/** Ranges of one sequence set in a command. */
export const MAX_SEQUENCE_RANGES = 10_000;
/** UIDs and sequence numbers are 32-bit and not zero (RFC 3501 9, nz-number). */
export const MAX_UID = 4_294_967_295;

/** Octets of a whole mailbox name in UTF-8. */
export const MAX_MAILBOX_NAME_BYTES = 1_000;
/** The name of a calendar or address book in its URL. */
export const MAX_COLLECTION_NAME_BYTES = 255;
export const MAX_MAILBOX_LEVELS = 32;

/** The characters of a Date field that are parsed. */
export const MAX_DATE_CHARACTERS = 200;

/** The nesting depth of keys in a SEARCH. */
export const MAX_SEARCH_DEPTH = 32;
/** Characters of text taken from one message for BODY and TEXT. */
export const MAX_SEARCH_TEXT_CHARACTERS = 1_048_576;
/** An attached text above this size may end beyond that limit, and so is also read like a document. */
export const LONG_TEXT_FILE_BYTES = 262_144;
/**
 * The characters of one message's HTML that are read for a search. Markup and images may be many times as large as the
 * text.
 */
export const MAX_HTML_CHARACTERS = 4_194_304;

/**
 * The characters of a subject, a name or an id that are decoded for a sort key, and the significant characters of the
 * key.
 */
export const MAX_SORT_FIELD_CHARACTERS = 4_096;
export const MAX_SORT_KEY_CHARACTERS = 256;
/** Ids of one References field that are linked. */
export const MAX_THREAD_REFERENCES = 32;

/** In code points (RFC 8970 3.3). */
export const MAX_PREVIEW_CHARACTERS = 200;
/** How many text parts are tried for a preview, and how much of each is read. HTML may begin with long styles. */
export const MAX_PREVIEW_PARTS = 2;
export const MAX_PREVIEW_PLAIN_BYTES = 8_192;
export const MAX_PREVIEW_HTML_BYTES = 65_536;

/**
 * How long a bounce of forwarded mail can still be routed back. Servers retry for five days, and there may be several
 * in a row.
 */
export const RETURN_ADDRESS_DAYS = 21;

/** The size of an author field, and its addresses, each of which may cost a query to every storage group. */
export const MAX_AUTHOR_FIELD_BYTES = 4_096;
export const MAX_AUTHORS = 20;

/** The entries of a block list and its allow list together: of the organisation or a domain, and of a user. */
export const MAX_LIST_ENTRIES = 20_000;
export const MAX_USER_LIST_ENTRIES = 1_000;
/** The results of sender lists in a trace, which must also hold the longest authentication results. */
export const MAX_LIST_FINDINGS_BYTES = 600;
/** The filter's checks that a spam status names, and the length of each name. It travels in the trace too. */
export const MAX_SPAM_TESTS = 5;
export const MAX_SPAM_NAME_CHARACTERS = 48;

/** One criterion of Search-Mailbox. */
export const MAX_CRITERION_CHARACTERS = 1_000;
/** The texts that one such criterion may join with OR. Each takes up to three queries of the content index. */
export const MAX_ALTERNATIVES = 16;
export const MAX_SEARCHED_RECIPIENTS = 100;

/** A text of a mailbox's profile, and its photo. Active Directory allows no more. */
export const MAX_PROFILE_CHARACTERS = 128;
export const MAX_PHOTO_BYTES = 100 * 1_024;
export const MAX_PHOTO_PIXELS = 2_048;
