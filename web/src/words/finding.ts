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
} satisfies Record<string, Translations>
