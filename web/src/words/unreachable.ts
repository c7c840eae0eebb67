/** Networks that cannot connect. */
import type { Translations } from './words'

export const unreachable = {
  'your networks can’t connect': ['eure Netzwerke können sich nicht verbinden', 'شبکه‌هایتان به هم وصل نمی‌شوند'],
  'Your network and {name}’s can’t connect.': ['Dein Netzwerk und das von {name} können sich nicht verbinden.', 'شبکهٔ شما و شبکهٔ {name} به هم وصل نمی‌شوند.'],
  'Your network can’t connect to those of {who}.': ['Dein Netzwerk kann sich nicht mit denen von {who} verbinden.', 'شبکهٔ شما به شبکه‌های {who} وصل نمی‌شود.'],
  'Your network can’t connect to those of {n} members.': ['Dein Netzwerk kann sich nicht mit denen von {n} Mitgliedern verbinden.', 'شبکهٔ شما به شبکه‌های {n} عضو وصل نمی‌شود.'],
  'Calls and large files need another network, such as a home Wi-Fi, or a server.': ['Anrufe und große Dateien brauchen ein anderes Netzwerk, etwa ein WLAN zu Hause, oder einen Server.', 'تماس‌ها و فایل‌های بزرگ به شبکه‌ای دیگر، مثل وای‌فای خانه، یا یک سرور نیاز دارند.'],
  'Try another network, such as a home Wi-Fi: the mailbox helps only once both sides have heard of it and agreed to it.': ['Versuch ein anderes Netzwerk, etwa ein WLAN zu Hause: Der Briefkasten hilft erst, wenn beide Seiten von ihm wissen und ihm zugestimmt haben.', 'شبکه‌ای دیگر، مثل وای‌فای خانه، را امتحان کنید: صندوق پستی فقط وقتی کمک می‌کند که هر دو طرف از آن باخبر شده و با آن موافقت کرده باشند.'],
  'Connect once in another network, such as a home Wi-Fi: from then on, a mailbox or a server keeps you in touch.': ['Verbindet euch einmal in einem anderen Netzwerk, etwa einem WLAN zu Hause: Danach hält euch ein Briefkasten oder ein Server in Kontakt.', 'یک بار در شبکه‌ای دیگر، مثل وای‌فای خانه، به هم وصل شوید: از آن پس صندوق پستی یا یک سرور ارتباطتان را نگه می‌دارد.'],
  'Some may get this only when you can connect.': ['Manche bekommen es vielleicht erst, wenn ihr euch verbinden könnt.', 'شاید برخی آن را فقط وقتی دریافت کنند که بتوانید به هم وصل شوید.'],
  'The others get it when they can be reached.': ['Die anderen bekommen sie, sobald sie erreichbar sind.', 'دیگران وقتی در دسترس باشند آن را دریافت می‌کنند.'],
  'It will be sent as soon as you can connect.': ['Sie wird gesendet, sobald ihr euch verbinden könnt.', 'همین که بتوانید به هم وصل شوید ارسال می‌شود.'],
  'when you can connect': ['sobald ihr euch verbinden könnt', 'وقتی بتوانید به هم وصل شوید'],
  '{who} can’t be reached from this network.': ['Aus diesem Netzwerk nicht erreichbar: {who}.', 'از این شبکه به {who} دسترسی نیست.'],
  'That needs another network, or a server.': ['Dazu braucht es ein anderes Netzwerk oder einen Server.', 'برای این کار شبکه‌ای دیگر یا یک سرور لازم است.'],
  'Your networks can’t connect. Still trying…': ['Eure Netzwerke können sich nicht verbinden. Neuer Versuch …', 'شبکه‌هایتان به هم وصل نمی‌شوند. در حال تلاش…'],
  'Mailboxes need an admin.': ['Admins können den Briefkasten einschalten.', 'مدیران می‌توانند صندوق پستی را روشن کنند.'],
} satisfies Record<string, Translations>
