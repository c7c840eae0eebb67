import { memo, useState } from 'react'
import { directionOfField } from '../text/direction'
import { Avatar, useHue } from '../ui/Avatar'
import { IconButton } from '../ui/Button'
import { Form } from '../ui/Form'
import { Icon } from '../ui/Icon'
import { Action } from './Action'
import { useLab } from './connection'
import { absence, ownView } from './standing'
import type { Line, Member, State } from './state'
import { t } from './words'

const TICKS = { pending: 'clock', sent: 'clock', settled: 'check', failed: 'failed' } as const

function Bubble({ line, mine }: { line: Line; mine: boolean }) {
  const hue = useHue(line.author)
  const state = line.state === 'settled' ? t('settled') : line.state === 'failed' ? t('not sent') : t('not settled yet')
  return (
    <li className={`message first ${mine ? 'mine' : 'theirs'} small-${line.state}`}>
      <p className="bubble">
        <bdi className={mine ? 'visually-hidden' : `small-author hue-${hue}`}>{line.author}</bdi>{' '}
        <bdi>{line.text}</bdi>
        <span className="small-state" title={state}><Icon name={TICKS[line.state]} /><span className="visually-hidden"> ({state})</span></span>
      </p>
    </li>
  )
}

function Composer({ name, possible }: { name: string; possible: boolean }) {
  const lab = useLab()
  const [text, setText] = useState('')
  const send = async () => {
    if (!possible || text.trim() === '') return
    setText('')
    if (!(await lab.act('say', { member: name, text }))) setText((since) => `${text} ${since}`.trimEnd())
  }
  const label = t('Write as {name}', { name })
  return (
    <Form className="composer-line" onSubmit={() => void send()}>
      <input
        className="composer-field" aria-label={label} placeholder={possible ? label : t('{name} is offline', { name })} autoComplete="off" enterKeyHint="send"
        dir={directionOfField(text)} value={text} onChange={(event) => setText(event.target.value)}
      />
      <IconButton type="submit" className="composer-send" icon="send" label={t('Send')} tabIndex={-1} disabled={!possible || text.trim() === ''} />
    </Form>
  )
}

/** Each button turns into its opposite, so that the focus stays on it. */
function Switches({ member: { name, status }, canPause }: { member: Member; canPause: boolean }) {
  const lab = useLab()
  const [paused, dead, members] = [status === 'paused', status === 'dead' || status === 'lost', [name]]
  const alive = paused || status === 'running'
  return (
    <>
      {canPause && (
        <IconButton
          icon={paused ? 'play' : 'pause'} label={paused ? t('Resume {name}', { name }) : t('Pause {name}', { name })} aria-disabled={!alive}
          onClick={() => alive && void lab.act(paused ? 'resume' : 'pause', { members })}
        />
      )}
      <Action
        look={dead ? 'primary' : 'plain'} aria-label={dead ? t('Revive {name}', { name }) : t('Kill {name}', { name })}
        possible={alive || status === 'dead'} run={() => lab.act(dead ? 'revive' : 'kill', { members })}
      >
        {dead ? t('Revive') : t('Kill')}
      </Action>
    </>
  )
}

const SmallChat = memo(function SmallChat({ member, host, canPause }: { member: Member; host: boolean; canPause: boolean }) {
  const { name, status } = member
  const away = absence(member)
  return (
    <li className={`card small small-${status}${host ? ' small-host' : ''}`}>
      <div className="small-head">
        <Avatar account={name} name={name} size="small" online={status === 'running'} />
        <div className="small-who">
          <h3>{name}</h3>
          <p className="hint" title={member.problem}>{away ?? ownView(member)}</p>
        </div>
        <Switches member={member} canPause={canPause} />
      </div>
      <div className="small-messages" role="group" aria-label={t('The chat as {name} sees it', { name })} tabIndex={0}>
        {/* oxlint-disable-next-line react/no-array-index-key -- under load, new texts cost less than new bubbles */}
        <ol>{member.messages.map((line, at) => <Bubble key={at} line={line} mine={line.author === name} />)}</ol>
      </div>
      <Composer name={name} possible={away === undefined} />
    </li>
  )
})

/** Each member's chat in small, as its own node has it. */
export function Chats({ state }: { state: State }) {
  return (
    <section className="chats" aria-labelledby="chats">
      <h2 id="chats" className="visually-hidden">{t('Each member’s chat')}</h2>
      <ul>{state.members.map((member) => <SmallChat key={member.name} member={member} host={member.name === state.host} canPause={state.can_pause} />)}</ul>
    </section>
  )
}
