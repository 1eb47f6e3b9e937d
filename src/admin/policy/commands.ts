/** The commands of the mail policy. */
export {};
