/** The texts about who hosts a chat, and why. */
import type { Translations } from './words'

export const host = {
  'Who hosts this chat': ['Wer Host dieses Chats ist', 'میزبان این گفتگو کیست'],
  'The host’s device puts the messages in order. If it goes, the next in line takes over, as long as enough members are online.': [
    'Das Gerät des Hosts ordnet die Nachrichten. Fällt es aus, übernimmt das nächste in der Reihe, solange genug Mitglieder online sind.',
    'دستگاه میزبان پیام‌ها را مرتب می‌کند. اگر برود، نفر بعدی جایش را می‌گیرد، به شرط آنکه اعضای کافی آنلاین باشند.',
  ],
  'A small lead does not change the host.': ['Ein kleiner Vorsprung ändert den Host nicht.', 'برتری اندک میزبان را عوض نمی‌کند.'],
  'Latest changes': ['Letzte Wechsel', 'آخرین تغییرها'],
  'Show ranking': ['Rangliste zeigen', 'نمایش رتبه‌بندی'],
  'No host': ['Kein Host', 'بدون میزبان'],
  'Choosing a host…': ['Host wird gewählt…', 'در حال انتخاب میزبان…'],
  'No host until {who} returns': ['Kein Host, bis {who} zurück ist', 'بدون میزبان تا {who} برگردد'],
  'No host until {who} return': ['Kein Host, bis {who} zurück sind', 'بدون میزبان تا {who} برگردند'],
  'No host until {n} of {who} return': ['Kein Host, bis {n} von {who} zurück sind', 'بدون میزبان تا {n} نفر از {who} برگردند'],
  'Your device': ['Dein Gerät', 'دستگاه شما'],
  'The chat continues without the missing devices.': ['Der Chat geht ohne die fehlenden Geräte weiter.', 'گفتگو بدون دستگاه‌های غایب ادامه دارد.'],
  '{name} stopped answering.': ['{name} hat nicht mehr geantwortet.', '{name} دیگر پاسخ نداد.'],
  '{name} closed DeMes or left the chat.': ['{name} hat DeMes beendet oder den Chat verlassen.', '{name} برنامه را بست یا از گفتگو رفت.'],
  '{name} handed over.': ['{name} hat übergeben.', '{name} میزبانی را واگذار کرد.'],
  '{name} handed over at a member’s request.': ['{name} hat auf Wunsch eines Mitglieds übergeben.', '{name} به درخواست یکی از اعضا میزبانی را واگذار کرد.'],
  '{name} handed over to save power.': ['{name} hat übergeben, um Strom zu sparen.', '{name} برای صرفه‌جویی در انرژی میزبانی را واگذار کرد.'],
  '{name} was the host.': ['{name} war Host.', '{name} میزبان بود.'],
  '{name} hosts: nobody has a clearly better connection.': [
    '{name} ist Host: Niemand hat eine deutlich bessere Verbindung.',
    '{name} میزبان است: کسی اتصال آشکارا بهتری ندارد.',
  ],
  'You host: nobody has a clearly better connection.': ['Du bist Host: Niemand hat eine deutlich bessere Verbindung.', 'شما میزبانید: کسی اتصال آشکارا بهتری ندارد.'],
  '{name} hosts while the connections are compared.': ['{name} ist Host, während die Verbindungen verglichen werden.', 'تا اتصال‌ها مقایسه شوند، {name} میزبان است.'],
  'You host while the connections are compared.': ['Du bist Host, während die Verbindungen verglichen werden.', 'تا اتصال‌ها مقایسه شوند، شما میزبانید.'],
  '{name} hosts now.': ['{name} ist jetzt Host.', 'اکنون {name} میزبان است.'],
  'You host now.': ['Du bist jetzt Host.', 'اکنون شما میزبانید.'],
  '{name} hosts, with the best connection to everyone.': ['{name} ist Host, mit der besten Verbindung zu allen.', '{name} با بهترین اتصال به همه میزبان است.'],
  'You host, with the best connection to everyone.': ['Du bist Host, mit der besten Verbindung zu allen.', 'شما با بهترین اتصال به همه میزبانید.'],
  '{name} hosts now, with the best connection among the rest.': [
    '{name} ist jetzt Host, mit der besten Verbindung unter den Übrigen.',
    'اکنون {name} با بهترین اتصال در میان بقیه میزبان است.',
  ],
  'You host now, with the best connection among the rest.': [
    'Du bist jetzt Host, mit der besten Verbindung unter den Übrigen.',
    'اکنون شما با بهترین اتصال در میان بقیه میزبانید.',
  ],
  'Total delay to all: {time}.': ['Gesamte Laufzeit zu allen: {time}.', 'مجموع تأخیر تا همه: {time}.'],
} satisfies Record<string, Translations>
