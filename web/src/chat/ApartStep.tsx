import { type ReactNode, useState } from 'react'
import type { Apart, Chat } from '../api/types'
import { useSession } from '../state/context'
import { namesApart } from '../state/apart'
import { formatList } from '../text/time'
import { Button } from '../ui/Button'
import { ConfirmDialog } from '../ui/ConfirmDialog'
import { Icon } from '../ui/Icon'
import { Name } from '../ui/Name'
import { t, tRich } from '../words/words'
import { JoinCosts } from './JoinCosts'

/** Says what happens next, or what the user has to do. */
function sentence({ step, code }: Apart, names: string[]): ReactNode {
  const all = formatList(names)
  const one = formatList(names, 'disjunction')
  switch (step) {
    case 'moving':
      return t('This device is joining {who} by itself: there is nothing to do, and nothing is lost.', { who: all })
    case 'confirm':
      return t('{who} go on in another copy of this chat.', { who: all, n: names.length })
    case 'knocking':
      if (code === undefined) return t('You joined while some members were away, so wait for {who} to let you in.', { who: one })
      return tRich('You joined while some members were away, so wait for {who} to let you in (code {code}).', {
        who: one, code: <strong className="code-small" dir="ltr">{code.slice(0, 3)} {code.slice(3)}</strong>,
      })
    case 'ask_invite':
      return t('The others go on without this device: ask {who} for a new invite link.', { who: one })
    case 'invite':
      return t('{who} are online but don’t know this device, because you joined while they were away.', { who: all, n: names.length })
  }
}

/** Asks whether the user trusts the people of the other copy, and then takes this device there. */
function JoinThem({ chat, apart, names }: { chat: Chat; apart: Apart; names: string[] }) {
  const session = useSession()
  const look = apart.undone === undefined && apart.overruled === undefined ? 'primary' : 'plain'
  const { question = '' } = apart
  // The dialog closes if the question changes, so that nobody agrees to what they have not read.
  const [opened, setOpened] = useState<string>()
  return (
    <>
      <Button look={look} aria-haspopup="dialog" onClick={() => setOpened(question)}>{t('Join them')}</Button>
      <ConfirmDialog
        open={opened === question}
        title={t('Join {who}?', { who: formatList(names) })}
        description={t('Join only if you know these people. This device can’t check their names, or what they say about who is in the chat.')}
        action={t('Join them')}
        look={look}
        cancel={t('Not now')}
        onConfirm={() => session.attempt(session.api.joinThem(chat.id, question))}
        onClose={() => setOpened(undefined)}
      >
        <div className="stack">
          <JoinCosts chat={chat} apart={apart} who={formatList(names)} />
          <p>{t('Your messages stay.')}</p>
        </div>
      </ConfirmDialog>
    </>
  )
}

export function ApartStep({ chat, apart, onInvite }: { chat: Chat; apart: Apart; onInvite: () => void }) {
  const names = namesApart(chat, apart)
  const waits = apart.step === 'moving' || apart.step === 'knocking'
  const [only] = apart.people.length > 0 && names.length === 1 ? names : []
  return (
    <section className={`banner banner-apart${waits ? ' banner-progress' : ' banner-warn'}`} aria-label={t('Another copy of this chat')}>
      <Icon name={waits ? 'clock' : 'people'} />
      <div className="apart-words">
        <p>{sentence(apart, names)}</p>
        {apart.step === 'confirm' && <JoinThem chat={chat} apart={apart} names={names} />}
        {apart.step === 'invite' && (
          <Button look="primary" aria-haspopup="dialog" onClick={onInvite}>
            <span>{only === undefined ? t('Send them an invite') : tRich('Send {name} an invite', { name: <Name>{only}</Name> })}</span>
          </Button>
        )}
      </div>
    </section>
  )
}
