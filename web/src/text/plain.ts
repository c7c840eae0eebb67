/** Returns a message's text without formatting, for previews, quotes and screen readers. */
import type { Message, TextNode } from '../api/types'
import { appName } from '../apps/name'
import { callText } from '../calls/lineText'
import { filesLabel } from '../files/kinds'
import { isOnlyImport } from '../imports/kinds'
import { t } from '../words/words'
import { harmlessText } from './harmless'

const letters = (nodes: readonly TextNode[] = []) => nodes.map(flatten).join('')

/** Keeps strikethrough, quotes and list markers as characters, like `richtext.Plain`: the text means something else without them. */
function flatten({ kind, text = '', children = [], start = 0 }: TextNode): string {
  switch (kind) {
    case 'struck': return `~~${letters(children)}~~`
    case 'quote': return `“${letters(children).trim()}”\n`
    case 'list': return children.map((item, at) => `${start === 0 ? '•' : `${start + at}.`} ${letters(item.children)}\n`).join('')
    case 'paragraph':
    case 'code-block': return `${text}${letters(children)}\n`
    default: return text + letters(children)
  }
}

export function plainText({ text, tree, files = [], app, call, location }: Pick<Message, 'text' | 'tree' | 'files' | 'app' | 'call' | 'location'>): string {
  if (call !== undefined) return callText({ call })
  if (isOnlyImport({ text, files })) return t('Imported chat')
  if (location !== undefined) return location.label === undefined ? t('Place') : `${t('Place')}: ${harmlessText(location.label)}`
  const attached = app === undefined ? filesLabel(files) : appName(app.name)
  return [attached, said({ text, tree })].filter((part) => part !== '').join(': ')
}

function said({ text, tree }: Pick<Message, 'text' | 'tree'>): string {
  return harmlessText(tree === undefined ? text : letters(tree).replace(/\n+/gu, '\n').trim())
}

/** Paired marks around whole words, within what a preview shows. */
const TYPED_MARKS = /(^|[\s(])(\*\*|_|`)(\S(?:.{0,200}?\S)??)\2(?=$|[\s.,;:!?)])/gu

/** Like `plainText`, for a text that the node has not parsed yet. */
export const plainDraft = (text: string) => harmlessText(text.replace(TYPED_MARKS, '$1$3'))

/** Returns a text without the invisible characters that keep an imported text's marks plain, like `richtext.Unescape`. */
export const unescaped = (text: string) => text.replaceAll('\u2063', '')
