import { useId, useState } from 'react'
import { useStore } from '../state/context'
import { downloadsAt, home } from '../text/project'
import { CopyButton } from '../ui/Copy'
import { OutsideLink } from '../ui/OutsideLink'
import { t, type Text, tRich } from '../words/words'
import { type Computer, installDeb, joinInContainer, startKeeper } from './commands'

const COMPUTERS: [Computer, Text][] = [['debian', 'Debian or Ubuntu'], ['linux', 'Another Linux'], ['container', 'Docker or Podman']]

export function Command({ label, text, takesFocus = false }: { label: string; text: string; takesFocus?: boolean }) {
  const id = useId()
  return (
    <div className="keeper-command" role="group" aria-labelledby={id}>
      <p id={id}>{label}</p>
      <textarea className="input" dir="ltr" readOnly rows={3} value={text} spellCheck={false} aria-labelledby={id} onFocus={(event) => event.target.select()} />
      <CopyButton autoFocus={takesFocus} text={text} label={t('Copy command')} />
    </div>
  )
}

function Install({ computer }: { computer: Computer }) {
  const command = installDeb(useStore((state) => state.node?.version ?? ''))
  const at = home()
  if (at === null) return <p>{tRich('DeMes has no download page yet. Build it for that computer, and install it there, as {page} in its source says.', { page: <code dir="ltr">docs/server.md</code> })}</p>
  if (computer === 'container') return null
  const page = <OutsideLink href={downloadsAt(at)}>{t('download page')}</OutsideLink>
  if (computer === 'linux') return <p>{tRich('Install DeMes there from the {page}: the RPM file on Fedora, the PKG file on Arch. Without systemd, use a container.', { page })}</p>
  if (command === null) return <p>{tRich('Install DeMes there: the DEB file from the {page}.', { page })}</p>
  return <Command label={t('Install DeMes there, in a terminal:')} text={command} />
}

/** What to do on the keeper's computer. */
export function Steps({ link }: { link: string }) {
  const [computer, setComputer] = useState<Computer>('debian')
  const name = useId()
  return (
    <>
      <fieldset className="keeper-computers">
        <legend>{t('What does that computer run?')}</legend>
        {COMPUTERS.map(([value, label]) => (
          <label key={value} className="check">
            <input type="radio" name={name} checked={computer === value} autoFocus={value === 'debian'} onChange={() => setComputer(value)} />
            <span>{t(label)}</span>
          </label>
        ))}
      </fieldset>
      <Install computer={computer} />
      <Command key={computer} label={t('Start the server there, in a terminal:')} text={startKeeper(computer, link)} />
      {computer === 'container' && (
        <details>
          <summary>{t('Podman, or a server that runs already')}</summary>
          <p className="hint">{tRich('With Podman, write {podman} in the place of {docker}.', { podman: <code>podman</code>, docker: <code>docker</code> })}</p>
          <Command label={t('If a server runs there already:')} text={joinInContainer(link)} />
        </details>
      )}
    </>
  )
}
