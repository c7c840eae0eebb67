import { useId } from 'react'
import { NetworkNotice } from '../account/NetworkPart'
import { useRequest } from '../account/useRequest'
import type { Chat, Member } from '../api/types'
import { useMailbox } from '../mailbox/useMailbox'
import { LocalOnlyHint } from '../members/LocalOnlyHint'
import { AddServer } from '../server/AddServer'
import { hostOf } from '../server/trust'
import { useCan, useSession, useStore } from '../state/context'
import { people } from '../state/people'
import { canInvite } from '../state/rights'
import type { KeeperLink } from '../state/state'
import { absences, missingIn } from '../state/waiting'
import { displayName } from '../text/namesakes'
import { formatDate, formatList } from '../text/time'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Icon } from '../ui/Icon'
import { ManualLink } from '../ui/ProjectLink'
import { ProblemText } from '../ui/ProblemText'
import { useLastValue } from '../ui/useLastValue'
import { t, tRich } from '../words/words'
import { START_SERVER } from './commands'
import { OpenLinks } from './OpenLinks'
import { Command, Steps } from './Steps'
import { createKeeperLink, useOpenLinks } from './useOpenLinks'

interface About {
  chat: Chat
  names: Map<string, string>
  me: string
}

const keepersOf = (chat: Chat) => chat.members.filter((member) => member.keeper)
const newKeeper = (chat: Chat, made: KeeperLink) => keepersOf(chat).find((keeper) => !made.before.includes(keeper.device))

/** Members are let in by a majority, and so is a keeper. */
function Delay({ chat, names, me }: About) {
  const missing = missingIn(chat, names, me)
  if (chat.mode !== 'provisional' || missing.away.length === 0) return null
  return <p className="keeper-delay">{absences(missing)} {t('You can set up the server now, and it joins {when}.', { when: missing.when })}</p>
}

function WhomToAsk({ chat, names, me }: About) {
  const admins = people(chat, me).filter(({ primary }) => primary.role !== 'member').map(({ primary }) => displayName(names, primary))
  return (
    <p>
      <strong>{t('In this chat, only admins can add one.')}</strong>{' '}
      {admins.length > 0 && t('Who can do it: {names}.', { names: formatList(admins) })}
    </p>
  )
}

/** The steps to a server that also serves browsers. */
function WithName({ chat, onClose }: { chat: Chat; onClose: () => void }) {
  return (
    <>
      <p className="hint">{t('Install DeMes on a computer that is always on. It needs a name on the internet, and open ports: 443 for TCP, and 4001 and 3478 for UDP and TCP.')}</p>
      <Command label={t('Run this there, with its name in place of chat.example.org:')} text={START_SERVER} />
      <AddServer chat={chat} onAdded={onClose} />
    </>
  )
}

/** The step by which a member who is no admin replaces a lost server. */
function Replacement({ chat, origin, onClose }: { chat: Chat; origin: string; onClose: () => void }) {
  return (
    <>
      <p className="server-words">{tRich('If the server at {host} is lost, you can replace it with a new one of the same name.', { host: <bdi>{hostOf({ origin })}</bdi> })}</p>
      <AddServer chat={chat} onAdded={onClose} />
    </>
  )
}

/** The first step to a server that only installed members reach. */
function WithoutName(about: About) {
  const session = useSession()
  const { problem, busy, run } = useRequest()
  const notice = useId()
  const create = () => createKeeperLink(session, about.chat)
  return (
    <>
      <p>{t('If all members have installed DeMes, the server needs no name on the internet.')}</p>
      <Delay {...about} />
      <Button icon="link" aria-describedby={notice} disabled={busy} onClick={() => void run(create)}>
        {busy ? t('Creating link…') : t('Create a link for the server')}
      </Button>
      <ProblemText problem={problem} />
      <NetworkNotice id={notice} />
    </>
  )
}

function Start({ onClose, ...about }: About & { onClose: () => void }) {
  const { chat, me } = about
  const [mailbox] = useMailbox(chat)
  const mayChoose = mailbox?.may_change
  const mayLink = useCan('connections')
  const lostOrigin = useLastValue(chat.replaceable_origins?.[0] ?? null) // the form stays while the new server joins
  const mayReplace = mayChoose === false && lostOrigin !== null
  const mayAdd = canInvite(chat, me) && (mayChoose !== false || mayLink || mayReplace)
  return (
    <>
      <p>{t('You need a Linux computer that stays on, such as a small rented server or a 64-bit Raspberry Pi, and a terminal on it.')}</p>
      <p className="hint">{t('It sees who is in the chat and when they write. It keeps a message until everyone has it, for up to half a year, or longer while too few of you are online together. All members see that it is there.')}</p>
      <p className="hint">{t('It gets no key to the messages. But whoever provides the browser app could read the chat.')}</p>
      {!mayAdd && <WhomToAsk {...about} />}
      {mayAdd && mayChoose === true && <WithName chat={chat} onClose={onClose} />}
      {mayAdd && mayReplace && <Replacement chat={chat} origin={lostOrigin} onClose={onClose} />}
      {mayAdd && mayChoose === false && !mayReplace && <p>{t('For members in a browser, as on an iPhone, an admin has to add the server.')}</p>}
      {mayAdd && mayLink && <WithoutName {...about} />}
    </>
  )
}

function Checks() {
  return (
    <>
      <ul className="keeper-checks">
        <li>{t('Read what the command has printed. If you are root and sudo is missing, leave that word out.')}</li>
        <li>{t('On a rented server, allow port 4001 for UDP and TCP in the firewall.')}</li>
        <li>{t('Both computers have to be online.')}</li>
      </ul>
      <p><ManualLink page="docs/server.md">{t('More about servers')}</ManualLink></p>
    </>
  )
}

function Waiting({ made, onCancel, ...about }: About & { made: KeeperLink; onCancel: () => void }) {
  return (
    <>
      <Steps link={made.invite.link} />
      <p className="keeper-state"><span className="ripple" /> <span><strong>{t('Waiting for the server…')}</strong> {t('Stay online until it has joined.')}</span></p>
      <Delay {...about} />
      <details>
        <summary>{t('It doesn’t join?')}</summary>
        <LocalOnlyHint />
        <Checks />
      </details>
      <div className="keeper-open">
        <p>{t('The link works for one server, until {date}. Nobody can read the chat with it.', { date: formatDate(made.invite.expires_at) })}</p>
        <Button onClick={onCancel}>{t('Cancel link')}</Button>
      </div>
    </>
  )
}

function Joined({ chat, me, keeper, onClose }: About & { keeper: Member; onClose: () => void }) {
  return (
    <>
      <p className="keeper-state" role="alert"><Icon name="check" /> <strong>{t('The server has joined.')}</strong></p>
      <p>{keeper.online ? t('Messages wait there for people who are offline, also when your computer is off.') : t('It isn’t connected yet. If that stays so, check this:')}</p>
      {!keeper.online && <Checks />}
      {people(chat, me).some((person) => !person.online && !person.you) && <p>{t('Anyone who is offline now has to be online with another member once, to learn about the server.')}</p>}
      <Button look="primary" className="keeper-first" autoFocus onClick={onClose}>{t('Done')}</Button>
    </>
  )
}

function Guide({ made, onClose, ...about }: About & { made: KeeperLink | undefined; onClose: () => void }) {
  const { links, cancel } = useOpenLinks(about.chat)
  const keeper = made && newKeeper(about.chat, made)
  const closed = made !== undefined && links?.every((link) => link.id !== made.invite.id) === true
  if (made !== undefined && keeper === undefined && !closed) return <Waiting {...about} made={made} onCancel={() => cancel(made.invite.id ?? '')} />
  return (
    <>
      {closed && keeper === undefined && <p role="alert"><strong>{t('The link has expired or was cancelled. Create a new one.')}</strong></p>}
      {keeper === undefined ? <Start {...about} onClose={onClose} /> : <Joined {...about} keeper={keeper} onClose={onClose} />}
      <OpenLinks links={links} cancel={cancel} />
    </>
  )
}

/** Leads through adding a keeper. Its link outlasts the dialog, because setting up a computer takes a while. */
export function KeeperGuide({ open, onClose, ...about }: About & { open: boolean; onClose: () => void }) {
  const session = useSession()
  const { chat } = about
  const made = useStore((state) => state.rooms[chat.id]?.keeperLink)
  const last = useLastValue(open ? (made ?? false) : null) // the same while the dialog fades out
  const remind = async ({ invite }: KeeperLink) => {
    if (!(await session.api.invites(chat.id)).invites.some((link) => link.id === invite.id)) return
    session.toast(t('A link for a server is open until {date}.', { date: formatDate(invite.expires_at) }), t('You can cancel it under “Delivery”.'))
  }
  const close = () => {
    onClose()
    if (made === undefined) return
    if (newKeeper(chat, made) !== undefined) session.store.dispatch({ type: 'keeper link', chat: chat.id, link: undefined })
    session.inBackground(remind(made))
  }
  return (
    <Dialog
      open={open}
      onClose={close}
      title={t('Add your own server')}
      description={t('A server is a computer that is always on. It holds encrypted messages for people who are offline.')}
      first=".keeper-first, input:checked"
    >
      <div className="keeper-guide"><Guide {...about} made={last || undefined} onClose={close} /></div>
    </Dialog>
  )
}
