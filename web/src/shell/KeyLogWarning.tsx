import { Icon } from '../ui/Icon'
import { t, tRich } from '../words/words'
import { useStore } from '../state/context'

/** Warns, above every screen, for as long as the node writes the keys of its connections to a file. */
export function KeyLogWarning() {
  const file = useStore((state) => state.node?.keylog)
  if (file === undefined) return null
  return (
    <div className="banner banner-warn banner-top" role="alert">
      <Icon name="lock" />
      <p>
        <strong>{t('The key log is on.')}</strong>{' '}
        {tRich('Anyone who has {file} can decrypt recorded connections of this device. To turn it off, restart DeMes without {flag}.', {
          file: <code dir="ltr">{file}</code>,
          flag: <code dir="ltr">--keylog</code>,
        })}
      </p>
    </div>
  )
}
