/** The localised names of special folders. Neither files nor Exchange's IMAP give another hint of a folder's use. */
import { INBOX } from '../../mail/mailbox-name.ts';
import { isTrash } from '../../store/messages/trash.ts';

const FOLDERS = [INBOX, 'Sent', 'Drafts', 'Trash', 'Junk', 'Archive'];

/** In the order of FOLDERS; `|` stands between names of the same folder. */
const NAMES: Readonly<Record<string, string>> = {
  ar: 'علبة الوارد|البريد الوارد; العناصر المرسلة; المسودات|مسودات; العناصر المحذوفة; البريد الإلكتروني غير الهام|البريد غير الهام; الأرشيف',
  cs: 'doručená pošta; odeslaná pošta|odeslané; koncepty; odstraněná pošta|koš; nevyžádaná pošta; archiv',
  da: 'indbakke; sendt post|sendt; kladder; slettet post|papirkurv; uønsket mail|uønsket e-mail|uønsket post; arkiv',
  de: 'posteingang; gesendet|gesendete elemente|gesendete objekte; entwürfe; gelöschte elemente; junk-e-mail|spamverdacht; archiv',
  el: 'εισερχόμενα; απεσταλμένα; πρόχειρα; διαγραμμένα; ανεπιθύμητη αλληλογραφία; αρχειοθέτηση',
  en: 'inbox; sent|sent items|sent messages|sent mail|sent-mail; drafts; deleted items; junk|spam|junk mail|junk e-mail|junk email|bulk mail; archive|archives',
  es: 'bandeja de entrada|recibidos; enviados|elementos enviados; borradores; elementos eliminados; correo no deseado|correo electrónico no deseado; archivo',
  fi: 'saapuneet; lähetetyt; luonnokset; poistetut|roskakori; roskaposti; arkisto',
  fr: 'boîte de réception|courrier entrant; envoyés|éléments envoyés|messages envoyés; brouillons; éléments supprimés; courrier indésirable|indésirables|pourriel; archives',
  he: 'תיבת דואר נכנס|דואר נכנס; פריטים שנשלחו; טיוטות; פריטים שנמחקו; דואר זבל; ארכיון',
  hu: 'beérkezett üzenetek; elküldött elemek|elküldött üzenetek; piszkozatok; törölt elemek|kuka; levélszemét; archívum',
  it: 'posta in arrivo; posta inviata|inviati; bozze; posta eliminata; posta indesiderata; archivio',
  ja: '受信トレイ; 送信済みアイテム|送信済みメール|送信済みトレイ; 下書き; 削除済みアイテム|ゴミ箱|ごみ箱; 迷惑メール; アーカイブ',
  ko: '받은 편지함; 보낸 편지함; 임시 보관함; 지운 편지함|휴지통; 정크 메일|스팸함; 보관',
  nb: 'innboks; sendte elementer; kladd|utkast; slettede elementer; søppelpost; arkiv',
  nl: 'postvak in; verzonden items|verzonden|verzonden berichten; concepten; verwijderde items|prullenbak; ongewenste e-mail; archief',
  pl: 'skrzynka odbiorcza|odebrane; elementy wysłane|wysłane; wersje robocze|kopie robocze; elementy usunięte|kosz; wiadomości-śmieci; archiwum',
  pt: 'caixa de entrada|a receber; itens enviados|mensagens enviadas; rascunhos; itens excluídos|itens eliminados|lixeira; lixo eletrônico|e-mail de lixo|correio não solicitado; arquivo morto|arquivo',
  ro: 'mesaje primite; elemente trimise; schițe|ciorne; elemente șterse; e-mail nedorit; arhivă',
  ru: 'входящие; отправленные; черновики; удаленные|удалённые|корзина; нежелательная почта|спам; архив',
  sk: 'doručená pošta; odoslaná pošta; koncepty; odstránené položky; nevyžiadaná pošta; archív',
  sv: 'inkorg|inkorgen; skickat|skickade objekt; utkast; borttaget|borttagna objekt|papperskorgen; skräppost; arkiv',
  tr: 'gelen kutusu; gönderilmiş öğeler; taslaklar; silinmiş öğeler|çöp kutusu; gereksiz e-posta|önemsiz e-posta; arşiv',
  uk: 'вхідні; надіслані; чернетки; видалені|кошик; небажана пошта; архів',
  zh: '收件箱|收件匣; 已发送邮件|已发送|寄件備份; 草稿|草稿箱; 已删除邮件|已删除|刪除的郵件; 垃圾邮件|垃圾郵件; 存档|封存',
};

const SPECIAL: ReadonlyMap<string, string | undefined> = new Map(
  Object.values(NAMES).flatMap((language) =>
    language
      .split(';')
      .flatMap((names, index) => names.split('|').map((name) => [folded(name), FOLDERS[index]] as const)),
  ),
);

/** Our name for a special folder. Undefined for an ordinary folder. */
export function specialFolder(name: string): string | undefined {
  return isTrash({ specialUse: null, name }) ? 'Trash' : SPECIAL.get(folded(name));
}

/** Normalises a name: versions of one program differ in spaces and hyphens, and add bidirectional marks. */
export function folded(name: string): string {
  return name
    .normalize('NFKC')
    .toLowerCase()
    .replace(/[\s\p{Cf}'’-]/gu, '');
}
