import { useEffect, useState } from 'react'
import type { Account, Lock } from '../api/types'
import { useSession } from '../state/context'
import { Button } from '../ui/Button'
import { Field } from '../ui/Field'
import { Form, Submit } from '../ui/Form'
import { ProblemText } from '../ui/ProblemText'
import { isWebapp } from '../webapp/site'
import { t } from '../words/words'
import { useRequest } from './useRequest'

/** The words are hidden again after this time. */
const SHOWN_MS = 5 * 60_000

interface WordsPartProps {
  account: Account
  lock: Lock
  onDone: () => void
}

function ShownWords({ words, onSaved, onHide }: { words: string[]; onSaved: () => void; onHide: () => void }) {
  useEffect(() => {
    const timer = setTimeout(onHide, SHOWN_MS)
    return () => clearTimeout(timer)
  }, [onHide])
  return (
    <>
      <p>
        {isWebapp()
          ? t('Write them on paper, in this order. Anyone who has them can use your account, so type them into no website but {host}.', { host: location.host })
          : t('Write them on paper, in this order. Anyone who has them can use your account, so never type them into a website.')}
      </p>
      <ol className="words">
        {words.map((word, place) => (
          // A word can occur twice.
          // oxlint-disable-next-line react/no-array-index-key
          <li key={place}>{word}</li>
        ))}
      </ol>
      <div className="account-buttons">
        <Button look="primary" onClick={onSaved}>{t('I’ve written them down')}</Button>
        <Button look="quiet" onClick={onHide}>{t('Hide')}</Button>
      </div>
    </>
  )
}

/** The 24 words, which are only shown on request. */
export function WordsPart({ account, lock, onDone }: WordsPartProps) {
  const session = useSession()
  const [passphrase, setPassphrase] = useState('')
  const [words, setWords] = useState<string[] | null>(null)
  const { problem, run } = useRequest()
  const show = () => run(async () => {
    setWords(await session.api.words(lock.has_passphrase ? passphrase : undefined))
    setPassphrase('')
  })
  const saved = async () => {
    if (!(await session.attempt(session.api.setWordsSaved(true)))) return
    setWords(null)
    onDone()
  }
  return (
    <section className="account-part" aria-labelledby="account-words">
      <h3 id="account-words">{t('Your 24 words')}</h3>
      {!account.has_words && <p>{t('They’re on the device that you used to add this one.')}</p>}
      {account.has_words && words === null && (
        <Form className="stack" isIncomplete={lock.has_passphrase && passphrase === ''} onSubmit={show}>
          <p>
            {account.words_saved
              ? t('You’ve written them down. With them, you can recover your account on another device.')
              : t('If you lose this device, you need them or a backup file to recover your account. You haven’t written them down yet.')}
          </p>
          {lock.has_passphrase && (
            <Field label={t('Passphrase')} type="password" value={passphrase} onChange={setPassphrase} autoComplete="current-password" />
          )}
          <ProblemText problem={problem} />
          <Submit look={account.words_saved ? 'plain' : 'primary'}>
            {t('Show words')}
          </Submit>
        </Form>
      )}
      {words !== null && <ShownWords words={words} onSaved={() => void saved()} onHide={() => setWords(null)} />}
    </section>
  )
}
