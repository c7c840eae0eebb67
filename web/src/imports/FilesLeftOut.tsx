import type { Import } from '../api/imports'
import { sizeText } from '../files/size'
import { harmlessFileName } from '../text/harmless'
import { Fold } from '../ui/Fold'
import { t } from '../words/words'

function FileNames({ files }: { files: readonly { name: string; size: number }[] }) {
  return (
    <ul className="import-lines">
      {/* Names can repeat, and the list never changes. */}
      {/* oxlint-disable-next-line react/no-array-index-key */}
      {files.map((file, at) => <li key={at}><bdi>{harmlessFileName(file.name)}</bdi> · {sizeText(file.size)}</li>)}
    </ul>
  )
}

/** Names the files of an export that do not fit into the import. */
export function OverLimit({ found }: { found: Import }) {
  if (found.over_limit === undefined) return null
  const { count, size, files } = found.over_limit
  return (
    <div className="import-part">
      <p><strong>{t('An import holds 2 GB. All texts come in, but the largest files don’t.')}</strong></p>
      <Fold title={t('Files that don’t fit: {n} ({size})', { n: count, size: sizeText(size) })}>
        <p className="hint">{t('To add them later, import a folder with the chat’s text and up to 2 GB of these files.')}</p>
        <FileNames files={files} />
      </Fold>
    </div>
  )
}

/** Names the files of an export that no message names. */
export function Unused({ found }: { found: Import }) {
  if (found.unused === undefined) return null
  const { count, size, files } = found.unused
  return (
    <div className="import-part">
      <Fold title={t('Files left out, because they belong to no message: {n} ({size})', { n: count, size: sizeText(size) })}><FileNames files={files} /></Fold>
    </div>
  )
}
