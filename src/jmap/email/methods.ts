/** The methods that read and write emails. */
import { emailCopy } from './email-copy.ts';
import { emailGet } from './email-get.ts';
import { emailImport } from './email-import.ts';
import { emailParse } from './email-parse.ts';
import { emailSet } from './email-set.ts';
import { searchSnippetGet } from './search-snippet-get.ts';

export const emailMethods = [emailGet, emailSet, emailImport, emailCopy, emailParse, searchSnippetGet];
