/** The texts of pairing a phone, and of push notifications. The service worker has its own. */
import type { Translations } from './words'

export const installed = {
  'Open on a phone': ['Auf dem Handy öffnen', 'باز کردن در گوشی'],
  'The computer that runs DeMes has your keys and messages. Your phone is a window to it, and works only while that computer is on.': [
    'Der Computer, auf dem DeMes läuft, hat deine Schlüssel und Nachrichten. Dein Handy ist ein Fenster dorthin und geht nur, solange dieser Computer an ist.',
    'کلیدها و پیام‌های شما روی رایانه‌ای است که DeMes را اجرا می‌کند. گوشی شما پنجره‌ای به آن است و فقط وقتی کار می‌کند که آن رایانه روشن باشد.',
  ],
  'A server holds only encrypted messages, so it has none to show on a phone. Use a computer that is a member of your chats.': [
    'Ein Server speichert nur verschlüsselte Nachrichten und hat daher keine fürs Handy. Nimm einen Computer, der Mitglied deiner Chats ist.',
    'سرور فقط پیام‌های رمزگذاری‌شده دارد، پس چیزی برای نمایش در گوشی ندارد. از رایانه‌ای استفاده کنید که عضو گفتگوهای شماست.',
  ],
  'Your phone needs an https address for that computer: a name with a certificate, and a proxy in front of DeMes. Then start DeMes with {option}.': [
    'Dein Handy braucht eine https-Adresse für diesen Computer: einen Namen mit Zertifikat und einen Proxy vor DeMes. Starte DeMes dann mit {option}.',
    'گوشی شما برای آن رایانه یک نشانی https لازم دارد: نامی با گواهی، و یک پراکسی جلوی DeMes. سپس DeMes را با {option} اجرا کنید.',
  ],
  'How to set this up': ['So richtest du das ein', 'راهنمای راه‌اندازی'],
  'Show a code': ['Code zeigen', 'نمایش کد'],
  'Make a new code': ['Neuen Code erstellen', 'ساختن کد تازه'],
  'QR code for your phone': ['QR-Code für dein Handy', 'کد QR برای گوشی شما'],
  'Scan this with your phone’s camera. Or open {address} there, and type this code:': [
    'Scanne das mit der Kamera deines Handys. Oder öffne dort {address} und gib diesen Code ein:',
    'این را با دوربین گوشی اسکن کنید. یا {address} را در گوشی باز کنید و این کد را بنویسید:',
  ],
  'Too many wrong codes were typed. Scan this one, or make a new one.': [
    'Es wurden zu viele falsche Codes eingegeben. Scanne diesen oder erstelle einen neuen.',
    'کد نادرست بیش از حد وارد شد. این را اسکن کنید یا کد تازه‌ای بسازید.',
  ],
  'It works once and expires in {time}. Whoever uses it can read your chats and write as you.': [
    'Er gilt einmal und läuft in {time} ab. Wer ihn benutzt, kann deine Chats lesen und in deinem Namen schreiben.',
    'یک بار کار می‌کند و {time} دیگر منقضی می‌شود. هر کس از آن استفاده کند می‌تواند گفتگوهایتان را بخواند و به نام شما بنویسد.',
  ],
  'Paired': ['Gekoppelt', 'جفت‌شده‌ها'],
  'Sign this browser out?': ['Diesen Browser abmelden?', 'این مرورگر خارج شود؟'],
  'To come back, you need a new code from the computer that runs DeMes.': ['Um zurückzukommen, brauchst du einen neuen Code von dem Computer, auf dem DeMes läuft.', 'برای بازگشت، به کد تازه‌ای از رایانه‌ای که DeMes را اجرا می‌کند نیاز دارید.'],
  'this browser': ['dieser Browser', 'این مرورگر'],
  'gets push': ['bekommt Push', 'اعلان پوش می‌گیرد'],
  'Sign out': ['Abmelden', 'خارج کردن'],

  'Pair with your computer': ['Mit deinem Computer koppeln', 'جفت شدن با رایانهٔ شما'],
  'On the computer, choose “Open on a phone” in the menu of DeMes, or run {command}. Type the code that it shows.': [
    'Wähle am Computer im Menü von DeMes „Auf dem Handy öffnen“ oder führe {command} aus. Gib den Code ein, der dort erscheint.',
    'در رایانه، از منوی DeMes «باز کردن در گوشی» را بزنید یا {command} را اجرا کنید. کدی را که نشان می‌دهد بنویسید.',
  ],
  'To get notifications, first add this page to your Home Screen, and type the code there.': [
    'Für Benachrichtigungen füge diese Seite zuerst zum Home-Bildschirm hinzu und gib den Code dort ein.',
    'برای گرفتن اعلان، اول این صفحه را به صفحهٔ اصلی اضافه کنید و کد را آن‌جا بنویسید.',
  ],
  'Add DeMes to your Home Screen': ['Füge DeMes zum Home-Bildschirm hinzu', 'DeMes را به صفحهٔ اصلی اضافه کنید'],
  'Tap Share. It may be in the ⋯ menu.': ['Tippe auf „Teilen“. Das kann im Menü ⋯ stehen.', 'روی Share بزنید. شاید در منوی ⋯ باشد.'],
  'Tap “Add to Home Screen”, then “Add”.': ['Tippe auf „Zum Home-Bildschirm“ und dann auf „Hinzufügen“.', 'روی «Add to Home Screen» و سپس «Add» بزنید.'],
  'Open DeMes from your Home Screen. If it asks for a code, type the one that your computer shows.': [
    'Öffne DeMes vom Home-Bildschirm aus. Fragt es nach einem Code, gib den ein, den dein Computer zeigt.',
    'DeMes را از صفحهٔ اصلی باز کنید. اگر کد خواست، همان را بنویسید که رایانه‌تان نشان می‌دهد.',
  ],
  'Only there can it notify you.': ['Nur dort kann es dich benachrichtigen.', 'فقط آن‌جا می‌تواند به شما اعلان بدهد.'],
  'Use it in this browser instead': ['Lieber in diesem Browser verwenden', 'استفاده در همین مرورگر'],

  'Push notifications': ['Push-Benachrichtigungen', 'اعلان‌های پوش'],
  'Get notified in this browser while the page is closed.': ['Lass dich in diesem Browser benachrichtigen, während die Seite geschlossen ist.', 'وقتی صفحه بسته است، در این مرورگر اعلان بگیرید.'],
  'They go through the push service of your browser’s maker, such as Apple, Google or Mozilla. It sees when you get one, and the IP addresses of this device and of the computer that runs DeMes. It can’t read names or texts.': [
    'Sie laufen über den Push-Dienst deines Browser-Herstellers, etwa Apple, Google oder Mozilla. Er sieht, wann du eine bekommst, und die IP-Adressen dieses Geräts und des Computers, auf dem DeMes läuft. Namen und Texte kann er nicht lesen.',
    'اعلان‌ها از سرویس پوش سازندهٔ مرورگرتان می‌گذرند، مثل Apple، Google یا Mozilla. این سرویس زمان هر اعلان و نشانی IP این دستگاه و رایانهٔ اجراکنندهٔ DeMes را می‌بیند، اما نام‌ها و متن‌ها را نمی‌تواند بخواند.',
  ],
  'Push is off in this browser.': ['Push ist in diesem Browser aus.', 'پوش در این مرورگر خاموش است.'],
  'Push is on in this browser, through {service}.': ['Push ist in diesem Browser an, über {service}.', 'پوش در این مرورگر از راه {service} روشن است.'],
  'The last push failed: {reason}': ['Der letzte Push ist fehlgeschlagen: {reason}', 'آخرین پوش ناموفق بود: {reason}'],
  'Turn off': ['Ausschalten', 'خاموش کردن'],
  'Set up': ['Einrichten', 'راه‌اندازی'],
  'On an iPhone or iPad, add DeMes to the Home Screen, and turn this on there.': [
    'Füge DeMes auf einem iPhone oder iPad zum Home-Bildschirm hinzu und schalte es dort ein.',
    'در iPhone یا iPad، برنامهٔ DeMes را به صفحهٔ اصلی اضافه کنید و این را آن‌جا روشن کنید.',
  ],
  'This browser has no push notifications.': ['Dieser Browser hat keine Push-Benachrichtigungen.', 'این مرورگر اعلان پوش ندارد.'],
  'This browser can’t reach its push service': ['Dieser Browser erreicht seinen Push-Dienst nicht', 'این مرورگر به سرویس پوش خود دسترسی ندارد'],
  'Check your connection. Private windows and some browsers have push turned off.': [
    'Prüfe deine Verbindung. In privaten Fenstern und manchen Browsern ist Push ausgeschaltet.',
    'اتصال خود را بررسی کنید. در پنجره‌های خصوصی و برخی مرورگرها پوش خاموش است.',
  ],
  'Notifications aren’t allowed': ['Benachrichtigungen sind nicht erlaubt', 'اعلان‌ها مجاز نیستند'],
  'Allow them for DeMes in the settings of your browser or phone.': ['Erlaube sie für DeMes in den Einstellungen deines Browsers oder Handys.', 'در تنظیمات مرورگر یا گوشی، آن‌ها را برای DeMes مجاز کنید.'],
  'This browser doesn’t stay signed in': ['Dieser Browser bleibt nicht angemeldet', 'این مرورگر واردشده نمی‌ماند'],
  'Allow it to store data for this page.': ['Erlaube ihm, Daten für diese Seite zu speichern.', 'به آن اجازه دهید داده‌های این صفحه را ذخیره کند.'],
  '• There is no iPhone app. Use a computer, or ask me for a link that opens in a browser.': [
    '• Es gibt keine iPhone-App. Nimm einen Computer, oder bitte mich um einen Link für den Browser.',
    '• برای آیفون برنامه‌ای نیست. از رایانه استفاده کنید، یا از من لینکی بخواهید که در مرورگر باز شود.',
  ],
  'Paste this into DeMes:': ['Füge das in DeMes ein:', 'این را در DeMes بچسبانید:'],
  'Your guest scans it, and pastes the text under “Join a chat” in DeMes, on a computer or Android. Anyone who sees the code can join.': [
    'Dein Gast scannt ihn und fügt den Text in DeMes unter „Einem Chat beitreten“ ein, am Computer oder auf Android. Wer den Code sieht, kann beitreten.',
    'مهمان شما آن را اسکن می‌کند و متن را در DeMes، روی رایانه یا اندروید، در «پیوستن به گفتگو» می‌چسباند. هر کس کد را ببیند می‌تواند بپیوندد.',
  ],
} satisfies Record<string, Translations>
