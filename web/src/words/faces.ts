/** The texts of faces, the card of a person, and chats of two. */
import type { Translations } from './words'

export const faces = {
  'About {name}': ['Über {name}', 'دربارهٔ {name}'],
  'About this chat': ['Über diesen Chat', 'دربارهٔ این گفتگو'],
  'not in this chat': ['nicht in diesem Chat', 'در این گفتگو نیست'],
  'removed by its owner': ['aus dem Konto entfernt', 'صاحبش آن را حذف کرده است'],
  'Verify safety number': ['Sicherheitsnummer prüfen', 'تأیید شمارهٔ امنیتی'],
  'Show safety number': ['Sicherheitsnummer anzeigen', 'نمایش شمارهٔ امنیتی'],
  'Admins can change the chat’s name and settings, delete messages and remove members.': [
    'Admins können Name und Einstellungen des Chats ändern, Nachrichten löschen und Mitglieder entfernen.',
    'مدیران می‌توانند نام و تنظیمات گفتگو را تغییر دهند، پیام‌ها را پاک کنند و اعضا را حذف کنند.',
  ],
  'gets your messages when you’re both online': ['bekommt deine Nachrichten, sobald ihr beide online seid', 'وقتی هر دو آنلاین باشید پیام‌هایتان را می‌گیرد'],
  'Nobody else is here': ['Sonst ist niemand hier', 'کس دیگری اینجا نیست'],
  'Empty chat': ['Leerer Chat', 'گفتگوی خالی'],
  'Nobody in your chats has this name.': ['Niemand in deinen Chats heißt so.', 'کسی در گفتگوهای شما این نام را ندارد.'],

  'Your picture': ['Dein Bild', 'عکس شما'],
  'The members of your chats see this picture.': ['Die Mitglieder deiner Chats sehen dieses Bild.', 'اعضای گفتگوهای شما این عکس را می‌بینند.'],
  'Choose a picture': ['Bild auswählen', 'انتخاب عکس'],
  'Change picture': ['Bild ändern', 'تغییر عکس'],
  'Remove picture': ['Bild entfernen', 'حذف عکس'],
  'Saving the picture…': ['Bild wird gespeichert …', 'در حال ذخیرهٔ عکس…'],
  'The picture changes when more members are online': ['Das Bild ändert sich, sobald mehr Mitglieder online sind', 'عکس وقتی اعضای بیشتری آنلاین شوند تغییر می‌کند'],
  'Description': ['Beschreibung', 'توضیحات'],
  'What is this chat about?': ['Worum geht es in diesem Chat?', 'این گفتگو دربارهٔ چیست؟'],
  'A description has at most {n} characters.': ['Eine Beschreibung hat höchstens {n} Zeichen.', 'توضیحات حداکثر {n} نویسه دارد.'],

  'Note to self': ['Notiz an mich', 'یادداشت برای خودم'],
  'Only you': ['Nur du', 'فقط شما'],
  'Keep notes, links and files here. Only you can read them, on all your devices.': [
    'Hier ist Platz für Notizen, Links und Dateien. Nur du kannst sie lesen, auf all deinen Geräten.',
    'یادداشت‌ها، پیوندها و فایل‌ها را اینجا نگه دارید. فقط شما می‌توانید آن‌ها را بخوانید، در همهٔ دستگاه‌هایتان.',
  ],
} satisfies Record<string, Translations>
