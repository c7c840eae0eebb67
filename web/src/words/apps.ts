/** The texts of mini apps. */
import type { Translations } from './words'

export const apps = {
  'Checklist': ['Checkliste', 'فهرست کارها'],
  'Four in a row': ['Vier gewinnt', 'چهار در یک ردیف'],
  'Start': ['Starten', 'شروع'],
  'Start {name}': ['{name} starten', 'شروع {name}'],
  '{n} changes wait until someone is online': [
    { one: '{n} Änderung wartet, bis jemand online ist', other: '{n} Änderungen warten, bis jemand online ist' }, '{n} تغییر منتظر آنلاین شدن کسی است',
    { one: '{n} change waits until someone is online', other: '{n} changes wait until someone is online' },
  ],
  'Do you trust who made this app?': ['Vertraust du dem, der diese App gemacht hat?', 'به سازندهٔ این برنامه اعتماد دارید؟'],
  'Mini apps cannot use the internet. But this browser leaves a gap: when an app names a website, the browser looks for it. A hostile app could hide in such names what you write in it. Chrome and Edge close this gap from version {version} on.': [
    'Mini-Apps haben kein Internet. Doch dieser Browser lässt eine Lücke: Nennt eine App eine Website, dann sucht er nach ihr. Eine bösartige App könnte in solchen Namen verstecken, was du in ihr schreibst. Chrome und Edge schließen die Lücke ab Version {version}.',
    'برنامه‌های کوچک به اینترنت دسترسی ندارند. اما این مرورگر یک شکاف دارد: وقتی برنامه‌ای نام وبگاهی را می‌برد، مرورگر دنبال آن می‌گردد. برنامه‌ای بدخواه می‌تواند نوشته‌های شما در آن را در چنین نام‌هایی پنهان کند. کروم و اج از نسخهٔ {version} این شکاف را می‌بندند.',
  ],
  'Start anyway': ['Trotzdem starten', 'با این حال شروع کن'],
  'This app is full. Send it again to go on.': ['Diese App ist voll. Sende sie noch einmal, um weiterzumachen.', 'این برنامه پر شده است. برای ادامه آن را دوباره بفرستید.'],
} satisfies Record<string, Translations>
