/** The texts of what new members see of earlier messages, and of receipts. */
import type { Translations } from './words'

export const history = {
  'New members see earlier messages': ['Neue Mitglieder sehen frühere Nachrichten', 'اعضای جدید پیام‌های قبلی را می‌بینند'],
  'New members see no earlier messages': ['Neue Mitglieder sehen keine früheren Nachrichten', 'اعضای جدید پیام‌های قبلی را نمی‌بینند'],
  'New members see only imports and the first messages': ['Neue Mitglieder sehen nur Importe und die ersten Nachrichten', 'اعضای جدید فقط گفتگوهای واردشده و نخستین پیام‌ها را می‌بینند'],
  'Now: imports, first messages.': ['Zurzeit: Importe und erste Nachrichten.', 'اکنون: گفتگوهای واردشده و نخستین پیام‌ها.'],
  'First guest sees everything.': ['Der erste Gast sieht alles.', 'نخستین مهمان همه‌چیز را می‌بیند.'],
  'The people you add now see everything.': ['Wen du jetzt hinzufügst, sieht alles.', 'کسانی که اکنون اضافه می‌کنید همه‌چیز را می‌بینند.'],
  'Older links still share earlier messages.': ['Ältere Links teilen weiterhin frühere Nachrichten.', 'پیوندهای قدیمی‌تر همچنان پیام‌های قبلی را به اشتراک می‌گذارند.'],
  'Cancel those links': ['Diese Links zurückziehen', 'لغو آن پیوندها'],
  'Guests see shared imports, and what was written before anybody joined.': ['Gäste sehen geteilte Importe und was geschrieben wurde, bevor jemand beitrat.', 'مهمانان گفتگوهای واردشدهٔ مشترک و آنچه پیش از پیوستن دیگران نوشته شده را می‌بینند.'],
  'may be outdated': ['vielleicht veraltet', 'شاید قدیمی باشد'],
  'Share no earlier messages': ['Keine früheren Nachrichten teilen', 'هیچ پیام قبلی به اشتراک گذاشته نشود'],
  'This is the default for new invite links. Open links keep what they share, and any member can pass on what they have.': [
    'Das ist die Vorgabe für neue Einladungslinks. Offene Links teilen weiterhin dasselbe, und jedes Mitglied kann weitergeben, was es hat.',
    'این پیش‌فرض پیوندهای دعوت جدید است. پیوندهای باز تغییری نمی‌کنند، و هر عضو می‌تواند آنچه دارد را به دیگران بدهد.',
  ],
  'Messages from before you joined are missing here. They were not shared with you.': [
    'Hier fehlen Nachrichten aus der Zeit vor deinem Beitritt. Sie wurden nicht mit dir geteilt.',
    'پیام‌هایی از پیش از پیوستن شما اینجا نیستند. آن‌ها با شما به اشتراک گذاشته نشده‌اند.',
  ],
  'This device lacks the answers from before you joined, so you can’t see the result or vote.': [
    'Diesem Gerät fehlen die Antworten aus der Zeit vor deinem Beitritt. Du kannst daher weder das Ergebnis sehen noch abstimmen.',
    'این دستگاه پاسخ‌های پیش از پیوستن شما را ندارد، پس نمی‌توانید نتیجه را ببینید یا رأی بدهید.',
  ],
  'This device lacks what was done here before you joined, so you can’t open it.': [
    'Diesem Gerät fehlt, was hier vor deinem Beitritt geschah. Du kannst es daher nicht öffnen.',
    'این دستگاه کارهای پیش از پیوستن شما را ندارد، پس نمی‌توانید آن را باز کنید.',
  ],
  'Changes from while you were not in the chat may be missing.': ['Änderungen aus der Zeit, in der du nicht im Chat warst, können fehlen.', 'ممکن است تغییرات زمانی که در گفتگو نبودید موجود نباشد.'],
  'Has the message, files not confirmed': ['Hat die Nachricht, Dateien nicht bestätigt', 'پیام را دارد، فایل‌ها تأیید نشده‌اند'],
  'It counts as delivered to those who have its files too.': ['Als zugestellt gilt sie bei denen, die auch ihre Dateien haben.', 'برای کسانی تحویل‌شده به شمار می‌آید که فایل‌هایش را هم دارند.'],
} satisfies Record<string, Translations>
