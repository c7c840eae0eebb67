/** Finds messages in this chat or in all. The hits are beside the chat; on a phone they fill the screen, and a bar steps through them. */
import { type KeyboardEvent, useEffect, useLayoutEffect, useRef, useState } from 'react'
import { useStore } from '../state/context'
import { ONE_COLUMN, useMedia } from '../ui/useMedia'
import { IconButton } from '../ui/Button'
import { isComposing } from '../ui/composing'
import { Dialog } from '../ui/Dialog'
import { t } from '../words/words'
import { SearchForm } from './SearchForm'
import { Count, Steps } from './Steps'
import { type Hits, useHits } from './useHits'

interface SearchProps {
  /** How often the user has asked for the search since it was closed. Each time leads to its field. */
  asked: number
  onClose: () => void
}

type PartProps = SearchProps & { search: Hits }

/** F3 steps through the hits, wherever the focus is. */
function useStepKeys({ hits, step }: Hits): void {
  useLayoutEffect(() => { // so that the key works as soon as the hits are shown
    const pressed = (event: globalThis.KeyboardEvent) => {
      if (event.key !== 'F3' || hits.length === 0) return
      event.preventDefault()
      step(event.shiftKey ? -1 : 1)
    }
    addEventListener('keydown', pressed)
    return () => removeEventListener('keydown', pressed)
  })
}

function Beside({ search, asked, onClose }: PartProps) {
  const panel = useRef<HTMLElement>(null)
  const [opener] = useState(document.activeElement)
  useEffect(() => {
    const field = panel.current?.querySelector('input')
    field?.focus()
    field?.select()
  }, [asked])
  const close = () => {
    const back = opener instanceof HTMLElement && opener.isConnected && opener !== document.body ? opener : document.querySelector<HTMLElement>('.messages')
    back?.focus({ preventScroll: true })
    onClose()
  }
  const pressed = (event: KeyboardEvent) => {
    if (event.key !== 'Escape' || isComposing(event.nativeEvent)) return
    event.preventDefault()
    close()
  }
  return (
    // oxlint-disable-next-line no-noninteractive-element-interactions -- Escape comes from the controls in it
    <aside ref={panel} className="search-panel" aria-label={t('Search messages')} data-region tabIndex={-1} onKeyDown={pressed}>
      <header className="search-head">
        <h2>{t('Search messages')}</h2>
        <IconButton label={t('Close the search')} keys="Esc" icon="close" onClick={close} />
      </header>
      <SearchForm search={search}><Steps search={search} /></SearchForm>
    </aside>
  )
}

function Over({ search, asked, onClose }: PartProps) {
  /** The value of `asked` at which the list gave way to a hit. */
  const [left, setLeft] = useState<number | null>(null)
  if (asked === 0 && left !== null) setLeft(null)
  const inChat = useStore((state) => state.selected !== null)
  const stepping = left === asked
  useEffect(() => {
    if (stepping && !inChat) onClose()
  }, [stepping, inChat, onClose])
  return (
    <>
      {stepping && (
        <aside className="search-bar" aria-label={t('Search messages')}>
          <IconButton label={t('Show all results')} icon="search" onClick={() => setLeft(null)} />
          <Count search={search} />
          <Steps search={search} />
          <IconButton label={t('Close the search')} icon="close" onClick={onClose} />
        </aside>
      )}
      <Dialog open={asked > 0 && !stepping} onClose={onClose} title={t('Search messages')} shape="side" first={search.isShown ? '[aria-selected="true"]' : 'input'}>
        <SearchForm search={search} onShown={() => setLeft(asked)} />
      </Dialog>
    </>
  )
}

export function Search(props: SearchProps) {
  const search = useHits(props.asked > 0)
  const isNarrow = useMedia(ONE_COLUMN)
  useStepKeys(search)
  if (isNarrow) return <Over {...props} search={search} />
  return props.asked > 0 && <Beside {...props} search={search} />
}
