import type { Chat } from '../api/types'
import { harmlessName } from '../text/harmless'
import { Icon } from '../ui/Icon'
import { tRich, t } from '../words/words'

/** Says on a revoked device that it is one. */
export function RevokedHere() {
  return (
    <p>
      <strong>{t('This device was removed from your account')}.</strong>{' '}
      {tRich('It keeps the messages it has, but gets no new ones. To use this computer again, start a new profile with {command} and add it as a new device.', {
        command: <code dir="ltr">demes run --profile NAME</code>,
      })}
    </p>
  )
}

/** Names the people who have revoked all their devices in a chat. */
export function RevokedMembers({ chat }: { chat: Chat }) {
  const stay = new Set(chat.members.filter((member) => member.revoked !== true && !member.keeper).map((member) => member.account))
  const absent = new Map(chat.members.filter((member) => member.revoked === true && !stay.has(member.account)).map((member) => [member.account, member.name]))
  return [...absent].map(([account, name]) => (
    <div key={account} className="banner banner-warn">
      <Icon name="lock" />
      <p>
        <strong>{tRich('{name} has removed the device that was in this chat.', { name: <bdi>{harmlessName(name)}</bdi> })}</strong>{' '}
        {t('You send it nothing more. If their new device doesn’t join by itself, send them an invite link.')}
      </p>
    </div>
  ))
}
