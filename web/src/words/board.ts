/** The texts of pinned messages, and chats in which only admins post. */
import type { Translations } from './words'

export const board = {
  'Pinned message': ['Angeheftete Nachricht', 'پیام سنجاق‌شده'],
  'Pinned message {at} of {all}': ['Angeheftete Nachricht {at} von {all}', 'پیام سنجاق‌شدهٔ {at} از {all}'],
  'Pinned messages': ['Angeheftete Nachrichten', 'پیام‌های سنجاق‌شده'],
  'All pinned messages': ['Alle angehefteten Nachrichten', 'همهٔ پیام‌های سنجاق‌شده'],
  'Who can post': ['Wer schreiben kann', 'چه کسی می‌تواند پیام بفرستد'],
  'Only admins can post in this chat. You can still react and vote.': [
    'In diesem Chat können nur Admins schreiben. Du kannst weiter reagieren und abstimmen.',
    'در این گفتگو فقط مدیران می‌توانند پیام بفرستند. همچنان می‌توانید واکنش نشان دهید و رأی بدهید.',
  ],
  'Only admins can post': ['Nur Admins können schreiben', 'فقط مدیران می‌توانند پیام بفرستند'],
} satisfies Record<string, Translations>
