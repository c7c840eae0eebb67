import { useState } from 'react'
import { inApp } from '../android/port'
import type { Chat } from '../api/types'
import { harmlessName } from '../text/harmless'
import { Button } from '../ui/Button'
import { Icon } from '../ui/Icon'
import { laterDialog } from '../ui/later'
import { isWebapp } from '../webapp/site'
import { tRich, t } from '../words/words'

const EraseDialog = laterDialog(async () => (await import('./EraseDialog')).EraseDialog)

const isPhone = () => isWebapp() || inApp()

/** A phone has one profile, which has to go before it can be used again. */
function RevokedPhone() {
  const [isAsking, setIsAsking] = useState(false)
  return (
    <div className="revoked-phone">
      <p><strong>{t('This device was removed from your account')}.</strong> {t('It keeps the messages it has, but gets no new ones.')}</p>
      <Button aria-haspopup="dialog" onClick={() => setIsAsking(true)}>{t('Start again')}</Button>
      <EraseDialog open={isAsking} onClose={() => setIsAsking(false)} />
    </div>
  )
}

/** A phone's list of chats hides the chats' own banners. */
export function RevokedHint() {
  return isPhone() && <aside className="words-hint" aria-label={t('Your devices')}><RevokedPhone /></aside>
}

/** Says on a revoked device that it is one, and how to use it again. */
export function RevokedHere() {
  if (isPhone()) return <RevokedPhone />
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
