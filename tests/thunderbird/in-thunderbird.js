/** Runs inside Thunderbird, for thunderbird.ts. It calls the functions that Thunderbird's dialogs call. */
const load = (path) => ChromeUtils.importESModule(`resource:///modules/${path}.sys.mjs`);
const { cal } = load('calendar/calUtils');
const { CalAttendee } = load('CalAttendee');
const { CalEvent } = load('CalEvent');
const { CardDAVUtils } = load('CardDAVUtils');
const { MailServices } = load('MailServices');
const { VCardUtils } = load('VCardUtils');
const { NetUtil } = ChromeUtils.importESModule('resource://gre/modules/NetUtil.sys.mjs');
const { setTimeout } = ChromeUtils.importESModule('resource://gre/modules/Timer.sys.mjs');

const seen = { prompts: [], refusals: [], origins: new Set() };
let account;
let calendar;
let books = [];
let server;

function observeResponse(subject) {
  const channel = subject.QueryInterface(Ci.nsIHttpChannel);
  seen.origins.add(channel.URI.prePath);
  if (channel.responseStatus < 400) return;
  channel.visitRequestHeaders((name) => {
    if (name === 'Authorization')
      seen.refusals.push(`${channel.responseStatus} ${channel.requestMethod} ${channel.URI.filePath}`);
  });
}

function person(address, properties) {
  return Object.assign(new CalAttendee(), { id: `mailto:${address}` }, properties);
}

function answersOf(event) {
  const entry = ({ id, participationStatus }) => [id.replace('mailto:', ''), participationStatus];
  return Object.fromEntries(event.getAttendees().map(entry));
}

/** As the event dialog does, it saves the change and then lets the iTIP code notify the others. */
async function saveEvent(event, old) {
  const saved = await (old === null ? calendar.addItem(event) : calendar.modifyItem(event, old));
  const operation = old === null ? Ci.calIOperationListener.ADD : Ci.calIOperationListener.MODIFY;
  cal.itip.checkAndSend(operation, saved, old, { responseMode: Ci.calIItipItem.AUTO });
}

const savedPasswords = async () => (await Services.logins.searchLoginsAsync({ origin: account.origin })).length;
const ownBook = () => books.find(({ readOnly }) => !readOnly);

/** Resolves when the IMAP or copy operation that `start` begins with the listener has succeeded. */
function untilDone(start) {
  return new Promise((resolve, reject) => {
    const end = (status) => (status === Cr.NS_OK ? resolve() : reject(new Error(`Thunderbird's status ${status}`)));
    const ignore = () => undefined;
    const copying = { onStartCopy: ignore, onProgress: ignore, setMessageKey: ignore, onStopCopy: end };
    start({ ...copying, OnStartRunningUrl: ignore, OnStopRunningUrl: (_url, status) => end(status) });
  });
}

const pathOf = (folder) => folder.QueryInterface(Ci.nsIMsgImapMailFolder).onlineName;
const folderAt = (path) => server.rootFolder.descendants.find((folder) => pathOf(folder) === path);
const headerOf = (path, subject) => [...folderAt(path).messages].find((header) => header.subject === subject);

globalThis.calls = {
  addMailAccount(host, port) {
    server = MailServices.accounts.createIncomingServer(account.address, host, 'imap');
    Object.assign(server, { port, socketType: Ci.nsMsgSocketType.SSL, password: account.password });
    server.QueryInterface(Ci.nsIImapIncomingServer).usingSubscription = false;
    const mailAccount = MailServices.accounts.createAccount();
    mailAccount.addIdentity(Object.assign(MailServices.accounts.createIdentity(), { email: account.address }));
    mailAccount.incomingServer = server;
  },

  async folders() {
    await untilDone((listener) => MailServices.imap.discoverAllFolders(server.rootFolder, listener, null));
    return server.rootFolder.descendants.map(pathOf);
  },

  subjects(path) {
    folderAt(path).updateFolder(null);
    return [...folderAt(path).messages].map(({ subject }) => String(subject)).sort();
  },

  read(path, subject) {
    const uri = folderAt(path).getUriForMsg(headerOf(path, subject));
    return new Promise((resolve) => {
      const chunks = [];
      const listener = {
        onStartRequest: () => undefined,
        onDataAvailable: (_request, stream, _offset, count) =>
          chunks.push(NetUtil.readInputStreamToString(stream, count)),
        onStopRequest: () => resolve(chunks.join('')),
        QueryInterface: ChromeUtils.generateQI(['nsIStreamListener']),
      };
      MailServices.messageServiceFromURI(uri).streamMessage(uri, listener, null, null, false, '', false);
    });
  },

  move(from, subject, to) {
    const headers = [headerOf(from, subject)];
    return untilDone((listener) =>
      MailServices.copy.copyMessages(folderAt(from), headers, folderAt(to), true, listener, null, false),
    );
  },

  setUp(given, authority) {
    account = given;
    Cc['@mozilla.org/security/x509certdb;1'].getService(Ci.nsIX509CertDB).addCertFromBase64(authority, 'C,,');
    // Marionette turns this off.
    Services.prefs.setBoolPref('signon.rememberSignons', true);
    // Discovery would ask the machine's resolver for SRV and MX records, whatever the preferences say.
    load('DNS').DNS.lookup = async () => [];
    load('MsgAsyncPrompter').MsgAuthPrompt.prototype.promptAuth = (channel) => {
      seen.prompts.push(channel.URI.spec);
      return false;
    };
    Services.obs.addObserver(observeResponse, 'http-on-examine-response');
  },

  async discoverCalendars() {
    const found = await cal.provider.detection.detect(account.address, account.password, account.origin, true, [], {});
    const calendars = [...found].flatMap(([provider, list]) => (provider.type === 'caldav' ? list : []));
    // Discovery saves the password in the background, while the user is still choosing from the list.
    while ((await savedPasswords()) === 0) await new Promise((resolve) => setTimeout(resolve, 100));
    calendars[0].setProperty('cache.enabled', true);
    cal.manager.registerCalendar(calendars[0]);
    calendar = cal.manager.getCalendarById(calendars[0].id);
    return calendars.map(({ name, readOnly }) => ({ name, isReadOnly: readOnly }));
  },

  async discoverAddressBooks() {
    const found = await CardDAVUtils.detectAddressBooks(account.address, account.password, account.origin, false, true);
    books = found.map((book) => book.create());
    return books.map(({ dirName, readOnly }) => ({ name: dirName, isReadOnly: readOnly }));
  },

  async sync() {
    await calendar.refresh();
    await Promise.all(books.map((book) => book.syncWithServer()));
  },

  async addEvent(text, attendees) {
    const event = new CalEvent(text);
    event.calendar = calendar;
    if (attendees.length > 0) event.organizer = person(account.address, { isOrganizer: true });
    for (const address of attendees)
      event.addAttendee(person(address, { participationStatus: 'NEEDS-ACTION', rsvp: 'TRUE' }));
    await saveEvent(event, null);
  },

  async deleteEvent(uid) {
    await calendar.deleteItem(await calendar.getItem(uid));
  },

  async accept(uid) {
    const old = await calendar.getItem(uid);
    const event = old.clone();
    cal.itip.getInvitedAttendee(event, calendar).participationStatus = 'ACCEPTED';
    await saveEvent(event, old);
  },

  async events() {
    const filter = Ci.calICalendar.ITEM_FILTER_TYPE_EVENT;
    const events = await calendar.getItemsAsArray(filter, 0, null, null);
    return Object.fromEntries(events.map((event) => [event.id, answersOf(event)]));
  },

  async busyTimes(day, address) {
    const [start, end] = ['000000', '235959'].map((time) => cal.createDateTime(`${day}T${time}Z`));
    const { BUSY, BUSY_ALL } = Ci.calIFreeBusyInterval;
    const intervals = await new Promise((resolve) => {
      const listener = { onResult: (_, result) => resolve(result) };
      cal.freeBusyService.getFreeBusyIntervals(`mailto:${address}`, start, end, BUSY_ALL, listener);
    });
    const busy = intervals.filter(({ freeBusyType }) => freeBusyType === BUSY);
    return busy.map(({ interval }) => `${interval.start.icalString}/${interval.end.icalString}`);
  },

  addCard(text) {
    ownBook().addCard(VCardUtils.vCardToAbCard(text));
  },

  cards() {
    const own = ownBook().childCards.map(({ displayName }) => displayName);
    const global = books.flatMap((book) => (book.readOnly ? book.childCards : [])).map((card) => card.primaryEmail);
    return { own, global };
  },

  async observed() {
    return { ...seen, origins: [...seen.origins], savedPasswords: await savedPasswords() };
  },
};
