/**
 * Every text of the page: English as it stands in the components, then German and Persian, and English again where it has
 * forms for one and many. The compiler finds a text that is missing here. For another language, add a column to `Row` in
 * words.ts; the compiler then lists what to translate. What the node says is in node.json.
 *
 * One word for one thing: a *chat* has *members*, who use *devices*. People *join* with an *invite link*, or ask to join and
 * are *let in* or *declined*. *DeMes* is the program on this device. The founder is called an *admin*. The *host* is named,
 * with the reason, but councils and terms belong to the "Connection" details.
 */
import { account } from './account'
import { alerts } from './alerts'
import { apps } from './apps'
import { backup } from './backup'
import { board } from './board'
import { calls } from './calls'
import { chats } from './chats'
import { desktop } from './desktop'
import { details } from './details'
import { expression } from './expression'
import { extras } from './extras'
import { faces } from './faces'
import { files } from './files'
import { finding } from './finding'
import { history } from './history'
import { host } from './host'
import { imports } from './imports'
import { installed } from './installed'
import { joining } from './joining'
import { journey } from './journey'
import { keeper } from './keeper'
import { mailbox } from './mailbox'
import { marks } from './marks'
import { media } from './media'
import { messages } from './messages'
import { server } from './server'
import { sharing } from './sharing'
import { shell } from './shell'
import { threads } from './threads'
import { unreachable } from './unreachable'
import { webapp } from './webapp'

/** Where the built page finds the other languages. It has only English itself: see vite.config.ts. */
export const translationsAt: string | null = null

export const catalogue = {
  ...account,
  ...alerts,
  ...apps,
  ...backup,
  ...board,
  ...calls,
  ...chats,
  ...desktop,
  ...details,
  ...expression,
  ...extras,
  ...faces,
  ...files,
  ...finding,
  ...history,
  ...host,
  ...imports,
  ...installed,
  ...joining,
  ...journey,
  ...keeper,
  ...server,
  ...mailbox,
  ...marks,
  ...media,
  ...messages,
  ...sharing,
  ...shell,
  ...threads,
  ...unreachable,
  ...webapp,
}
