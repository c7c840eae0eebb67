/** The worker's few texts, in the browser's language: it cannot read which one the user chose in the page. */
const WORDS = {
  'You have new messages.': { de: 'Du hast neue Nachrichten.', fa: 'پیام‌های تازه دارید.' },
  'New message': { de: 'Neue Nachricht', fa: 'پیام تازه' },
  'Incoming call': { de: 'Eingehender Anruf', fa: 'تماس ورودی' },
  'Missed call': { de: 'Verpasster Anruf', fa: 'تماس ازدست‌رفته' },
  'Open DeMes, so that notifications keep working.': { de: 'Öffne DeMes, damit Benachrichtigungen weiter ankommen.', fa: 'DeMes را باز کنید تا اعلان‌ها همچنان برسند.' },
  'DeMes can’t be reached': { de: 'DeMes ist nicht erreichbar', fa: 'DeMes در دسترس نیست' },
  'Your chats are on the computer that runs DeMes. Check that it is running there, and that this device is online.': {
    de: 'Deine Chats liegen auf dem Computer, auf dem DeMes läuft. Prüfe, ob es dort läuft und ob dieses Gerät online ist.',
    fa: 'گفتگوهای شما روی رایانه‌ای است که DeMes را اجرا می‌کند. بررسی کنید که آن‌جا در حال اجرا و این دستگاه آنلاین باشد.',
  },
  'Try again': { de: 'Erneut versuchen', fa: 'تلاش دوباره' },
}

export const language = () =>
  navigator.languages.map((each) => each.split('-')[0]).find((each) => each === 'en' || each === 'de' || each === 'fa') ?? 'en'

export function say(text: keyof typeof WORDS): string {
  const wanted = language()
  return wanted === 'en' ? text : WORDS[text][wanted]
}
