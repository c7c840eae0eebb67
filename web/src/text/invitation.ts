/**
 * The message that invites somebody who does not have DeMes yet. Joining accepts the whole message. Addresses have lines of their
 * own, so that no direction of writing reorders them, and the link comes last, where older releases look for its end.
 */
import { t } from '../words/words'
import { downloadsAt, home, manualAt } from './project'

/** Reports whether a link opens the browser app. A browser can use it only if the chat has a mailbox. */
export const isWebLink = (link: string) => /^https?:/u.test(link)

/** With a mailbox, nobody has to be online. */
function lastStep(byMail: boolean): string {
  return byMail ? t('3. Go to “Join a chat” and paste this whole message.') : t('3. Go to “Join a chat” and paste this whole message, while one of us is online.')
}

export function invitation(name: string, title: string, link: string, byMail = false): string {
  if (byMail && isWebLink(link)) return `${t('{name} invites you to “{title}” on DeMes, a private group chat. Open this link to join:', { name, title })}\n\n${link}`
  const at = home()
  return [
    byMail
      ? t('{name} invites you to “{title}” on DeMes, a private group chat hosted by its members.', { name, title })
      : t('{name} invites you to “{title}” on DeMes, a private group chat without a server.', { name, title }),
    '',
    ...(at === null ? [t('1. Ask me for DeMes for Windows, Mac, Linux or Android (a preview). It has no download page yet.')] : [t('1. Download DeMes for Windows, Mac, Linux or Android (a preview):'), downloadsAt(at)]),
    t('• There is no iPhone app. Use a computer, or ask me for a link that opens in a browser.'),
    '',
    ...(at === null
      ? [t('2. Install it and open it.')]
      : [t('2. Install it and open it. This page says which file to take, and what to do if your system warns you:'), manualAt(at, 'docs/install.md')]),
    '',
    lastStep(byMail),
    '',
    link,
  ].join('\n')
}

/**
 * The invitation for a QR code: as short as can be, because a camera has to read it. A link that opens the browser app
 * needs no more. Any other says what it is for, since a phone without DeMes can do nothing with it alone.
 */
export function shortInvitation(link: string, byMail = false): string {
  if (byMail && isWebLink(link)) return link
  const at = home()
  return [t('Paste this into DeMes:'), ...(at === null ? [] : [downloadsAt(at)]), link].join('\n')
}
