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
  'The app wants to start an email. It can put into it what you have written in the app.': [
    'Die App möchte eine E-Mail beginnen. Sie kann hineinschreiben, was du in der App eingegeben hast.', 'برنامه می‌خواهد ایمیلی را آغاز کند. می‌تواند نوشته‌های شما در برنامه را در آن بگذارد.',
  ],
  'This link leads to an outside website. The website learns your internet address, and all that the app has put into the link.': [
    'Dieser Link führt zu einer fremden Website. Sie erfährt deine Internetadresse und alles, was die App in den Link geschrieben hat.',
    'این پیوند به وبگاهی بیرونی می‌رود. آن وبگاه نشانی اینترنتی شما و هر چه را برنامه در پیوند گذاشته است می‌بیند.',
  ],
  'Open the link': ['Link öffnen', 'باز کردن پیوند'],
  'Hide this note': ['Hinweis ausblenden', 'پنهان کردن این یادداشت'],
  'This app may not work: one of its scripts is missing or damaged.': [
    'Diese App funktioniert vielleicht nicht: Eines ihrer Skripte fehlt oder ist beschädigt.', 'شاید این برنامه کار نکند: یکی از اسکریپت‌هایش نیست یا آسیب دیده است.',
  ],
  'This app may not work: it needs a script from outside, and mini apps cannot use the internet.': [
    'Diese App funktioniert vielleicht nicht: Sie braucht ein Skript von außerhalb, und Mini-Apps haben kein Internet.',
    'شاید این برنامه کار نکند: به اسکریپتی از بیرون نیاز دارد و برنامه‌های کوچک به اینترنت دسترسی ندارند.',
  ],
  'This app cannot start because of an error in it.': ['Diese App kann wegen eines Fehlers in ihr nicht starten.', 'این برنامه به دلیل خطایی در خودش شروع نمی‌شود.'],
  'This app does not answer, or has left its own pages. Close it and start it again.': [
    'Diese App antwortet nicht oder hat ihre eigenen Seiten verlassen. Schließe sie und starte sie neu.', 'این برنامه پاسخ نمی‌دهد یا از صفحه‌های خودش بیرون رفته است. آن را ببندید و دوباره شروع کنید.',
  ],
} satisfies Record<string, Translations>
