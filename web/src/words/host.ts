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
  'Choosing a host…': ['Host wird gewählt…', 'در حال انتخاب میزبان…'],
  'No host until {who} returns': ['Kein Host, bis {who} zurück ist', 'بدون میزبان تا {who} برگردد'],
  'No host until {who} return': ['Kein Host, bis {who} zurück sind', 'بدون میزبان تا {who} برگردند'],
  'No host until {n} of {who} return': ['Kein Host, bis {n} von {who} zurück sind', 'بدون میزبان تا {n} نفر از {who} برگردند'],
  'Your device': ['Dein Gerät', 'دستگاه شما'],
  'The chat continues without the missing devices.': ['Der Chat geht ohne die fehlenden Geräte weiter.', 'گفتگو بدون دستگاه‌های غایب ادامه دارد.'],
  '{name} stopped answering.': ['{name} hat nicht mehr geantwortet.', '{name} دیگر پاسخ نداد.'],
  '{name} handed over.': ['{name} hat übergeben.', '{name} میزبانی را واگذار کرد.'],
  '{name} handed over at a member’s request.': ['{name} hat auf Wunsch eines Mitglieds übergeben.', '{name} به درخواست یکی از اعضا میزبانی را واگذار کرد.'],
  '{name} handed over to save power.': ['{name} hat übergeben, um Strom zu sparen.', '{name} برای صرفه‌جویی در انرژی میزبانی را واگذار کرد.'],
  '{name} was the host.': ['{name} war Host.', '{name} میزبان بود.'],
  '{name} became the host: nobody had a clearly better connection.': [
    '{name} wurde Host: Niemand hatte eine deutlich bessere Verbindung.',
    '{name} میزبان شد: کسی اتصال آشکارا بهتری نداشت.',
  ],
  'You became the host: nobody had a clearly better connection.': ['Du wurdest Host: Niemand hatte eine deutlich bessere Verbindung.', 'شما میزبان شدید: کسی اتصال آشکارا بهتری نداشت.'],
  '{name} became the host while the connections were compared.': ['{name} wurde Host, während die Verbindungen verglichen wurden.', 'تا اتصال‌ها مقایسه شوند، {name} میزبان شد.'],
  'You became the host while the connections were compared.': ['Du wurdest Host, während die Verbindungen verglichen wurden.', 'تا اتصال‌ها مقایسه شوند، شما میزبان شدید.'],
  '{name} took over as host.': ['{name} hat als Host übernommen.', '{name} میزبان شد.'],
  'You took over as host.': ['Du bhat als Host übernommen.', 'شما میزبان شدید.'],
  '{name} became the host, with the best connection to everyone.': ['{name} wurde Host, mit der besten Verbindung zu allen.', '{name} با بهترین اتصال به همه میزبان شد.'],
  'You became the host, with the best connection to everyone.': ['Du wurdest Host, mit der besten Verbindung zu allen.', 'شما با بهترین اتصال به همه میزبان شدید.'],
  '{name} took over as host, with the best connection among the rest.': [
    '{name} hat als Host übernommen, mit der besten Verbindung unter den Übrigen.',
    '{name} با بهترین اتصال در میان بقیه میزبان شد.',
  ],
  'You took over as host, with the best connection among the rest.': [
    'Du bhat als Host übernommen, mit der besten Verbindung unter den Übrigen.',
    'شما با بهترین اتصال در میان بقیه میزبان شدید.',
  ],
  'Total delay to all: {time}.': ['Gesamte Laufzeit zu allen: {time}.', 'مجموع تأخیر تا همه: {time}.'],
  'Take over as host': ['Als Host übernehmen', 'میزبان شوید'],
  'You’re taking over as host': ['Du übernimmst als Host', 'شما میزبان می‌شوید'],
  '{name} has this chat in a different order.': [
    '{name} hat diesen Chat in einer anderen Reihenfolge.',
    '{name} این گفتگو را با ترتیب دیگری دارد.',
  ],
  '{who} have this chat in a different order.': [
    '{who} haben diesen Chat in einer anderen Reihenfolge.',
    '{who} این گفتگو را با ترتیب دیگری دارند.',
  ],
  'This usually fixes itself.': [
    'Das behebt sich meist von selbst.',
    'معمولاً خودبه‌خود درست می‌شود.',
  ],
  'If it lasts although you all open DeMes, an admin can remove them.': [
    'Bleibt es so, obwohl ihr alle DeMes öffnet, kann ein Admin betroffene Mitglieder entfernen.',
    'اگر با وجود اینکه همه DeMes را باز می‌کنید ادامه یافت، یک مدیر می‌تواند ایشان را حذف کند.',
  ],
  'The members had this chat in two different orders. This device has taken the other one.': [
    'Die Mitglieder hatten diesen Chat in zwei Reihenfolgen. Dieses Gerät hat die andere übernommen.',
    'اعضا این گفتگو را با دو ترتیب متفاوت داشتند. این دستگاه ترتیب دیگر را پذیرفت.',
  ],
  '{name} sent the members different versions of this chat. The chat continues without that device.': [
    '{name} hat den Mitgliedern verschiedene Fassungen dieses Chats gesendet. Der Chat geht ohne jenes Gerät weiter.',
    '{name} نسخه‌های متفاوتی از این گفتگو را برای اعضا فرستاد. گفتگو بدون آن دستگاه ادامه می‌یابد.',
  ],
  '{name} went offline.': ['{name} ist offline gegangen.', '{name} آفلاین شد.'],
  'Messages get through without a host too.': ['Nachrichten kommen auch ohne Host an.', 'پیام‌ها بدون میزبان هم می‌رسند.'],
} satisfies Record<string, Translations>
