import { useEffect, useId, useRef, useState } from 'react'
import type { Api } from '../api/client'
import type { Problem, RestoreFrom } from '../api/types'
import { useRequest } from '../account/useRequest'
import { Question, useUnasked } from '../mailbox/Question'
import { useCan, useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Dialog } from '../ui/Dialog'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { reloadPage } from '../ui/reload'
import { useLastValue } from '../ui/useLastValue'
import { hasMoveLink } from '../webapp/moveLink'
import { isWebapp } from '../webapp/site'
import { t } from '../words/words'

/** The pause between two questions whether the user has confirmed on the other device. */
const AGAIN_MS = 1_000
/** The same while the request waits in a mailbox, where each question costs its servers a query. */
const AGAIN_BY_MAIL_MS = 10_000

const pause = (ms: number) => new Promise((resolve) => { setTimeout(resolve, ms) })

async function holdsLink(api: Api, text: string): Promise<boolean> {
  const kind = await api.pasted(text)
  return kind === 'device' || kind === 'invite'
}

/** What the user entered: a device link, or 24 words with a server or else a name. */
async function fromInput(api: Api, words: string, name: string, server: string): Promise<RestoreFrom> {
  if (await holdsLink(api, words)) return { link: words }
  return server === '' ? { words, name } : { words, server }
}

/** Whether something was entered in which the node finds no link. */
function useLooksLikeWords(text: string): boolean {
  const { api } = useSession()
  const [words, setWords] = useState(false)
  useEffect(() => {
    let current = true
    const asked = text.trim() === '' ? Promise.resolve(false) : holdsLink(api, text).then((link) => !link, () => true)
    void asked.then((answer) => current && setWords(answer))
    return () => { current = false }
  }, [api, text])
  return words
}

/** Whether a text has the link of a move. The browser app's address says so at once, and any other link once the node has read it. */
function useIsMove(text: string): boolean {
  const { api } = useSession()
  const [moveLink, setMoveLink] = useState<string | null>(null)
  useEffect(() => {
    const ask = async () => {
      if (await api.isMoveLink(text)) setMoveLink(text)
    }
    if (text.trim() !== '') ask().catch(() => undefined) // the wording for any device link remains
  }, [api, text])
  return hasMoveLink(text) || text === moveLink
}

const lacksServerFile = (problem: Problem | null) => problem?.code === 'no-account-file' || problem?.code === 'unreachable'

/** Asks until the account is here, and shows the code that the other device should show. */
function useRestore() {
  const session = useSession()
  const request = useRequest()
  const [code, setCode] = useState<string | null>(null)
  const [mailed, setMailed] = useState(false)
  const closed = useRef(false)
  useEffect(() => {
    closed.current = false
    return () => { closed.current = true }
  }, [])
  const restore = (input: Promise<RestoreFrom>) => request.run(async () => {
    const from = await input
    while (!closed.current) {
      // Each answer decides whether to ask again.
      // oxlint-disable-next-line no-await-in-loop
      const answer = await session.api.restoreAccount(from).finally(() => setCode(null))
      if (answer.done) return reloadPage()
      setCode(answer.code ?? null)
      setMailed(answer.mailed === true)
      // oxlint-disable-next-line no-await-in-loop
      await pause(answer.mailed === true ? AGAIN_BY_MAIL_MS : AGAIN_MS)
    }
  })
  const [sent, setSent] = useState(0)
  const restoreFile = (file: File, passphrase: string) => request.run(async () => {
    setSent(0)
    await session.api.restoreFile(file, passphrase, setSent)
    reloadPage()
  })
  return { ...request, code, mailed, restore, sent, restoreFile }
}

function CodeCard({ code, isMove, mailed }: { code: string; isMove: boolean; mailed: boolean }) {
  return (
    <div className="code-card" role="status">
      <span>{t('Confirm on your other device that it shows this code')}</span>
      <strong className="code">{code.slice(0, 3)} {code.slice(3)}</strong>
      {isMove && <span className="hint">{t('Keep DeMes open on both devices.')}</span>}
      {!isMove && mailed && <span className="hint">{t('Your request is in the mailbox. You can close DeMes: write the code down, and paste the same link here again once you have confirmed.')}</span>}
    </div>
  )
}

/** `beginsMove`: `begin` is the link of a move, which the user has scanned and need not see. */
function RestoreForm({ begin, beginsMove }: { begin: string; beginsMove: boolean }) {
  const session = useSession()
  const [words, setWords] = useState(begin)
  const [name, setName] = useState('')
  const [server, setServer] = useState(isWebapp() ? location.origin.replace('https://', '') : '')
  const [file, setFile] = useState<File | null>(null)
  const [passphrase, setPassphrase] = useState('')
  const { problem, busy, code, mailed, restore, sent, restoreFile, clearProblem } = useRestore()
  const byWords = useLooksLikeWords(words) && file === null
  const isMove = useIsMove(words)
  const asksForMailbox = useUnasked() && problem?.code === 'unreachable' && file === null && !byWords
  const canLock = useCan('passphrase')
  const [field, chooser] = [useId(), useId()]
  const submit = () => busy || (file === null ? restore(fromInput(session.api, words.trim(), name.trim(), server.trim())) : restoreFile(file, passphrase))
  const mailboxQuestion = asksForMailbox && <Question onAnswer={(yes) => { if (yes) void restore(Promise.resolve({ link: words.trim() })) }} />
  if (code !== null) return <CodeCard code={code} isMove={isMove} mailed={mailed} />
  if (beginsMove && words === begin) {
    return (
      <Form className="stack" onSubmit={submit}>
        <ProblemText problem={problem} />
        {mailboxQuestion}
        {problem?.code !== 'refused' && <Submit>{t('Continue')}</Submit>}
        {problem !== null && <Button onClick={() => { setWords(''); clearProblem() }}>{t('Paste another link')}</Button>}
      </Form>
    )
  }
  return (
    <Form className="stack" isIncomplete={(file === null ? words.trim() : passphrase) === ''} onSubmit={submit} onChange={clearProblem}>
      <div className="field">
        <label htmlFor={field}>{t('Device link or 24 words')}</label>
        <textarea
          id={field} className="input restore-words" rows={4} autoComplete="off" spellCheck={false} disabled={file !== null}
          value={words} onChange={(event) => setWords(event.target.value)} aria-describedby={`${field}-hint`}
        />
        <p id={`${field}-hint`} className="hint">{!beginsMove && !isMove && t('To get a link, choose “Add a device” under “Settings” on your other device.')}</p>
      </div>
      {byWords && (
        <Field
          label={t('Your group’s server')} hint={`${t('If it stores your list of chats, they come back.')} ${t('Notes and imports come back only from a backup file.')}`}
          dir="ltr" value={server} onChange={setServer} autoComplete="off" spellCheck={false}
        />
      )}
      {byWords && server.trim() === '' && (
        <Field
          label={t('Your name')} hint={t('The 24 words don’t contain it. Other members see this name.')}
          value={name} onChange={setName} autoComplete="nickname" required
        />
      )}
      <div className="field">
        <label htmlFor={chooser}>{t('Or a backup or account file')}</label>
        <input id={chooser} type="file" className="input" onChange={(event) => setFile(event.target.files?.[0] ?? null)} />
      </div>
      {file !== null && <Field label={t('Passphrase for the file')} type="password" value={passphrase} onChange={setPassphrase} autoComplete="off" />}
      {(file !== null || byWords) && canLock && (
        <p className="hint">
          {file?.name.endsWith('.demes-backup') === true
            ? t('If DeMes was locked, this passphrase will lock it here. Automatic backups go on with it too.')
            : t('A passphrase that locks DeMes and automatic backups don’t come back: set them up again. Check your privacy and network settings too.')}
        </p>
      )}
      {busy && file !== null && (
        <div className="backup-standing" role="status">
          <p>{t('Restoring… Keep this page open.')}</p>
          <progress className="meter" value={sent} aria-label={t('Restoring… Keep this page open.')} />
        </div>
      )}
      <ProblemText problem={problem} />
      {byWords && server.trim() !== '' && lacksServerFile(problem) && (
        <Button onClick={() => { setServer(''); clearProblem() }}>{t('Go on with the words alone')}</Button>
      )}
      {mailboxQuestion}
      <Submit>{t('Continue')}</Submit>
    </Form>
  )
}

/** Lets somebody who uses DeMes already go on with their account. `begin` is what they entered before; null closes it. */
export function RestoreDialog({ begin, onClose }: { begin: string | null; onClose: () => void }) {
  const shown = useLastValue(begin) ?? ''
  const isMove = useIsMove(shown)
  const title = isMove ? t('Move to this phone') : t('I already use DeMes')
  const description = isMove ? t('It gets your 24 words and your chats from your old phone.') : t('Use the same account here.')
  return (
    <Dialog open={begin !== null} onClose={onClose} title={title} description={description} first="textarea, [type=submit]">
      <RestoreForm key={shown} begin={shown} beginsMove={isMove} />
    </Dialog>
  )
}
