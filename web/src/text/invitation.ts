/** The message that invites somebody who does not have DeMes yet. Joining accepts the whole message. */
import { t } from '../words/words'

export const HOME = 'https://github.com/demes-chat/demes'

export function invitation(name: string, title: string, link: string): string {
  const lines = [
    t('{name} invites you to “{title}” on DeMes, a private group chat without a server.', { name, title }),
    '',
    t('1. Get DeMes: {home}', { home: HOME }),
    t('2. Open it, go to “Join a chat” and paste this whole message.'),
    '',
    link,
  ]
  return lines.join('\n')
}
