/** Reads the X.500 names of Exchange's recipients, with their mail addresses, from an exported list. */
import { Problem } from '../../../base/problem.ts';
import { parseAddress } from '../../../mail/address.ts';
import { readTable, refuseList } from '../user-lists/csv-table.ts';
import { ADDRESS_NAMES, addressAmong } from '../user-lists/user-list.ts';

const COLUMNS = {
  address: ADDRESS_NAMES,
  names: ['legacyexchangedn', 'legacydn', 'x500', 'x500address', 'emailaddresses', 'proxyaddresses', 'proxyadressen'],
} as const;

/** A name may contain blanks and commas, so it ends only where another address begins. */
const BEFORE_ADDRESS = /[;,|+\s](?=[a-z][a-z\d]{1,9}:|\/o=|[\w.+-]{1,64}@[\w.-]{1,255}(?:$|[;,|\s]))/i;

export type X500Address = [x500Name: string, address: string];

/** Recipients without a mail address are ignored, as an export has such rows. Problem('ListInvalid') */
export function x500AddressesIn(text: string): X500Address[] {
  const { rows } = readTable(text, COLUMNS, 'PrimarySmtpAddress;LegacyExchangeDN;EmailAddresses', ['names']);
  return rows.flatMap(({ every, beyond }) => {
    const address = addressAmong(every('address'));
    if (parseAddress(address) === undefined) return [];
    return [...every('names').map((cell) => cell.text), ...beyond]
      .flatMap((cell) => cell.replace(/^\{(.*)\}$/, '$1').split(BEFORE_ADDRESS))
      .map((word) =>
        word
          .trim()
          .replace(/^x500:/i, '')
          .replace(/[;,|]$/, ''),
      )
      .flatMap((name): X500Address[] => (/^\/o=/i.test(name) ? [[name, address]] : []));
  });
}

interface GivenLists {
  /** The text of -FromCsv, which may have the same columns. */
  readonly list: string | undefined;
  readonly addressList: string | undefined;
  readonly place: string | undefined;
}

/** The entries of -AddressCsv come last, and so take precedence. Problem('ListInvalid' | 'ParameterInvalid') */
export function givenX500Addresses({ list, addressList, place }: GivenLists) {
  const ofUsers = list !== undefined && /\/o=/i.test(list) ? x500AddressesIn(list) : [];
  if (addressList === undefined) return ofUsers;
  if (/^imaps?:/i.test(place ?? ''))
    throw new Problem('ParameterInvalid', 'Cannot run Import-Mailbox: -AddressCsv is only for Outlook files. Omit it.');
  const found = x500AddressesIn(addressList);
  const fault =
    'no row has a mail address and an X.500 name. Export the columns PrimarySmtpAddress and LegacyExchangeDN';
  refuseList('use the list of addresses', found.length === 0 ? [fault] : []);
  return [...ofUsers, ...found];
}
