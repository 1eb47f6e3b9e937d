/** Reads the profile (mail/profile.ts) in a row of a list. A text that cannot be used is left out, with a note. */
import { hasLostLetters } from '../../../base/text/file-text.ts';
import { MAX_PROFILE_CHARACTERS } from '../../../mail/limits.ts';
import { type ProfileField, type ProfileTexts, profileLine, textsFrom } from '../../../mail/profile.ts';
import { columnName, type TableRow } from './csv-table.ts';

export const PROFILE_COLUMNS: Readonly<Record<ProfileField, readonly string[]>> = {
  // In Outlook's files, Title is "Dr" and stands beside Job Title.
  title: ['jobtitle', 'employeetitle', 'position', 'fonction', 'title'],
  department: ['department', 'abteilung', 'service'],
  company: ['company', 'companyname', 'firma', 'unternehmen', 'société', 'organization', 'organisation'],
  office: ['office', 'officelocation', 'physicaldeliveryofficename', 'officenumber', 'büro', 'bureau'],
  phone: [
    'phone',
    'officephone',
    'businessphone',
    'businessphones',
    'workphone',
    'phonework',
    'phonenumber',
    'telephonenumber',
    'telephone',
    'tel',
    'telefon',
    'telefonnummer',
    'telefongeschäftlich',
    'téléphone',
  ],
  mobilePhone: [
    'mobilephone',
    'mobile',
    'mobilenumber',
    'phonemobile',
    'cellphone',
    'mobil',
    'mobiltelefon',
    'telefonmobil',
    'handy',
    'portable',
  ],
  homePhone: ['homephone', 'phonehome', 'phoneprivate', 'telefonprivat'],
  fax: ['fax', 'faxnumber', 'businessfax', 'facsimiletelephonenumber', 'telefax'],
};

/** What a spreadsheet makes of a phone number, and Export-Csv of a property with several values. */
const DAMAGED = /^(\d[.,]?\d*E\+\d+|#[A-Z/0]+[!?]|#N\/?[AV]|(Microsoft|System)\.[\w.]+(\[\]|`1\[.*\]))$/i;
/** The two ways of keeping a spreadsheet from computing: ="0301" and '+49 (web/console/csv.ts). */
const AS_FORMULA = /^="([^"]*)"$/;
const APOSTROPHE = /(^|;)'(?=[\s"]*[=+\-@＝＋－＠]|\d[\d\s()/-]*$)/g;

/** Undefined if the row has no such text. */
export function profileIn(row: TableRow<ProfileField>, note: (what: string) => void): ProfileTexts | undefined {
  const texts = textsFrom((field) => {
    // "Phone (home)" is also found as "Phone".
    const isOfOther = (title: string) =>
      Object.entries(PROFILE_COLUMNS).some(([other, names]) => other !== field && names.includes(columnName(title)));
    const { title = '', text = '' } = row.every(field).find((cell) => !isOfOther(cell.title)) ?? {};
    const line = profileLine(text).replace(AS_FORMULA, '$1').replace(APOSTROPHE, '$1');
    const fault = faultOf(line);
    if (fault !== undefined) note(`${title} is not used: ${fault}`);
    return fault === undefined && line !== '' ? line : undefined;
  });
  return Object.keys(texts).length === 0 ? undefined : texts;
}

function faultOf(text: string): string | undefined {
  if (DAMAGED.test(text)) return 'the spreadsheet or the export has replaced it. Format the column as text';
  if (text.includes('\ufffd') || !text.isWellFormed() || hasLostLetters(text))
    return 'letters were lost. Save the list as CSV UTF-8';
  return text.length > MAX_PROFILE_CHARACTERS ? `it has more than ${MAX_PROFILE_CHARACTERS} characters` : undefined;
}
