/** Recognises the lines with which Outlook starts the earlier mail below a reply. It does not mark that as a quote. */

const FROM =
  /^\*?(from|von|de|da|van|från|fra|od|lähettäjä|feladó|kimden|от|від|差出人|发件人|寄件者|보낸 사람)\s?[:：]/iu;
const SENT =
  /^\*?(sent|date|gesendet|datum|envoyé|enviad[oa]( el| em)?|fecha|inviato|data|verzonden|skickat|sendt|dato|wysłano|odesláno|lähetetty|küldve|gönderildi|отправлено|надіслано|送信日時|发送时间|寄件日期|보낸 날짜)\s?[:：]/iu;
const SUBJECT =
  /^\*?(subject|betreff|objet|asunto|assunto|oggetto|onderwerp|ämne|emne|temat|předmět|aihe|tárgy|konu|тема|件名|主题|主旨|제목)\s?[:：]/iu;
/** "-----Original Message-----" in any language, or the rule that the plain text has instead of a border. */
const DIVIDER = /^(-{5} ?\p{L}[^-]{1,40}(-\p{L}+)?-{5}|_{20,})$/u;
/** Long lists of recipients take several lines. */
const HEADER_LINES = 20;

/** The index of the first line of the history, or -1. */
export function historyStart(lines: readonly string[]): number {
  const trimmed = lines.map((line) => line.trim());
  const index = trimmed.findIndex((line, at) => {
    const following = FROM.test(line) ? trimmed.slice(at + 1, at + HEADER_LINES) : [];
    const block = following.slice(0, following.includes('') ? following.indexOf('') : undefined);
    return block.some((each) => SENT.test(each)) && block.some((each) => SUBJECT.test(each));
  });
  return DIVIDER.test(trimmed[index - 1] ?? '') ? index - 1 : index;
}
