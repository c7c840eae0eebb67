/** Recognises the exports of other messengers and of DeMes, and the message in which an import is shared. */
import type { Message } from '../api/types'

const IMPORT_TYPE = 'application/vnd.demes.import+zip'
/** What the node writes beside the file, in English, for releases that know no imports. */
const FALLBACK = /^I have imported a chat from \w+\. Recent versions of DeMes show it above the first message\.$/u

export const carriesImport = ({ files }: Pick<Message, 'files'>) => files?.length === 1 && files[0]?.type === IMPORT_TYPE

/** Whether a message says nothing that the page does not say itself, in the user's language. */
export const isOnlyImport = (message: Pick<Message, 'files' | 'text'>) => carriesImport(message) && FALLBACK.test(message.text)

const NAME = /whats ?app.*\.(?:txt|zip)$|^(?:_chat.*\.txt|result.*\.json|chatexport.*\.zip)$/iu
/** A date, a time, and what WhatsApp puts before the name. */
const FIRST_LINE = /^\P{Nd}{0,4}\p{Nd}{1,4}(?:[./-]\P{Nd}?\p{Nd}{1,4}){2}.{1,14}[:.]\p{Nd}{2}\P{Nd}{0,12}(?:\] | [-–] ).+/u
const IN_ARCHIVE = /_chat\.txt|WhatsApp.{0,200}\.txt|result\.json|chat\.html/u
/** The header of a saved chat's JSON Lines, or the policy at the top of its page. */
const SAVED_CHAT = /^\{"demes_minutes":|^<!doctype html>\s+<html lang="en">\s+<meta charset="utf-8">\s+<meta [^>]+"default-src 'none'; style-src 'unsafe-inline'/u
/** So much of the end of an archive is searched. The names of its files are there. */
const DIRECTORY_BYTES = 256 * 1024

/** Whether a file is worth a look with `looksLikeExport`. */
export const mayBeExport = ({ name }: File) => /\.(?:txt|zip|jsonl?|html)$/iu.test(name)

/** Only decides whether to offer an import. The node reads the file. */
export async function looksLikeExport(file: File): Promise<boolean> {
  if (NAME.test(file.name)) return true
  if (/\.zip$/iu.test(file.name)) return IN_ARCHIVE.test(await file.slice(-DIRECTORY_BYTES).text())
  const start = await file.slice(0, 256).text()
  return FIRST_LINE.test(start) || SAVED_CHAT.test(start)
}
