import type { Chat, Knock } from '../api/types'
import { useSession } from '../state/context'
import { harmlessName } from '../text/harmless'
import { Avatar } from '../ui/Avatar'
import { Button } from '../ui/Button'
import { Name } from '../ui/Name'
import { tRich, t } from '../words/words'

function OneKnock({ chat, knock }: { chat: string; knock: Knock }) {
  const session = useSession()
  const answer = (admit: boolean) => void session.attempt(session.api.answerKnock(chat, knock.device, admit))
  const name = harmlessName(knock.name)
  return (
    <li className="knock">
      <Avatar account={knock.device} name={name} />
      <div className="knock-words">
        <span>{tRich('{name} wants to join', { name: <Name>{name}</Name> })}</span>
        <span className="hint">
          {knock.by_link === true ? t('by the lasting link') : t('from {address}', { address: knock.address })}
          {knock.was_removed === true && <> · <strong>{t('was removed from this chat before')}</strong></>}
          {knock.was_declined === true && <> · <strong>{t('was declined before')}</strong></>}
          {knock.code !== '' && <> · {tRich('code {code}', { code: <strong className="code-small">{knock.code.slice(0, 3)} {knock.code.slice(3)}</strong> })}</>}
        </span>
      </div>
      <div className="knock-actions">
        <Button onClick={() => answer(false)}>{t('Decline')}<span className="visually-hidden"> {name}</span></Button>
        <Button look="primary" onClick={() => answer(true)}>{t('Let in')}<span className="visually-hidden"> {name}</span></Button>
      </div>
    </li>
  )
}

/** Lists who wants to join, with codes to compare and buttons to let them in. */
export function Knocks({ chat }: { chat: Chat }) {
  const knocks = chat.knocks ?? []
  return (
    <div role="status" className="knocks-place">
      {knocks.length > 0 && (
        <section className="card knocks" aria-label={t('Requests to join')}>
          <ul>{knocks.map((knock) => <OneKnock key={knock.device} chat={chat.id} knock={knock} />)}</ul>
          {knocks.some(({ code }) => code !== '') && <p className="hint">{t('Only let people in who see the same code.')}</p>}
        </section>
      )}
    </div>
  )
}
