/** The texts for finding one's way: the search panel, jumps, the picture viewer, and the groups of menus and settings. */
import type { Translations } from './words'

export const finding = {
  'More than {n} messages found': ['Mehr als {n} Nachrichten gefunden', 'بیش از {n} پیام پیدا شد'],
  '{n} of more than {limit}': ['{n} von mehr als {limit}', '{n} از بیش از {limit}'],
  'Next result': ['Nächster Treffer', 'نتیجهٔ بعدی'],
  'Previous result': ['Vorheriger Treffer', 'نتیجهٔ قبلی'],
  'More results': ['Weitere Treffer', 'نتایج بیشتر'],
  'Show all results': ['Alle Treffer zeigen', 'نمایش همهٔ نتایج'],
  'Close the search': ['Suche schließen', 'بستن جستجو'],
  'Search all chats': ['Alle Chats durchsuchen', 'جستجو در همهٔ گفتگوها'],
  'To find older ones, add a word or a filter.': ['Ältere findest du mit einem weiteren Wort oder Filter.', 'برای یافتن پیام‌های قدیمی‌تر، واژه یا فیلتری اضافه کنید.'],
  'Filters ({n})': ['Filter ({n})', 'فیلترها ({n})'],
  'Back to where you were': ['Zurück zur vorigen Stelle', 'بازگشت به جای قبلی'],
  'Zoom in': ['Vergrößern', 'بزرگ‌نمایی'],
  'Zoom out': ['Verkleinern', 'کوچک‌نمایی'],
  'Caption': ['Bildunterschrift', 'شرح عکس'],
  'Manage chat': ['Chat verwalten', 'مدیریت گفتگو'],
  'Details': ['Details', 'جزئیات'],
  'Backup and recovery': ['Sicherung und Wiederherstellung', 'پشتیبان و بازیابی'],
  'Devices': ['Geräte', 'دستگاه‌ها'],
  'Privacy and security': ['Privatsphäre und Sicherheit', 'حریم خصوصی و امنیت'],
  'Storage and network': ['Speicher und Netzwerk', 'فضای ذخیره و شبکه'],
  'Run {command}.': ['Führe {command} aus.', 'فرمان {command} را اجرا کنید.'],
  'DeMes makes this device reachable, so that guests elsewhere can join. Strangers may then see its internet address, but never your messages.': [
    'DeMes macht dieses Gerät erreichbar, damit Gäste von anderswo beitreten können. Fremde sehen dann vielleicht seine Internetadresse, aber nie deine Nachrichten.',
    'DeMes این دستگاه را در دسترس می‌گذارد تا مهمانانتان از جاهای دیگر بپیوندند. غریبه‌ها ممکن است نشانی اینترنتی آن را ببینند، اما پیام‌هایتان را هرگز.',
  ],
  'DeMes makes this device reachable, so that guests elsewhere can join.': [
    'DeMes macht dieses Gerät erreichbar, damit Gäste von anderswo beitreten können.',
    'DeMes این دستگاه را در دسترس می‌گذارد تا مهمانانتان از جاهای دیگر بپیوندند.',
  ],
  'Guests who are not in your network may be unable to join.': [
    'Gäste außerhalb deines Netzwerks können vielleicht nicht beitreten.',
    'مهمانانی که در شبکهٔ شما نیستند شاید نتوانند بپیوندند.',
  ],
  '{command} shows it.': ['{command} zeigt sie.', 'فرمان {command} آن را نشان می‌دهد.'],
} satisfies Record<string, Translations>
