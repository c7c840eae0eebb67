// A move between two phones brings what only the old one has, although both pages are closed on the way.
import { expect, type Page } from '@playwright/test'
import { member } from '../../fixtures/member.mjs'
import { log, row, say, settled } from '../../fixtures/page.mjs'
import { photo } from '../../fixtures/photo.mjs'
import { beginMove, finishMove, incomingMove, moveFromLaptop, openMove, READY, startLaptop } from '../../fixtures/webapp/moving.mjs'
import { callsOnChat } from '../../fixtures/webapp/ownServer.mjs'
import { test } from '../../fixtures/webapp/test.ts'
import { eventually, look, newTab, newVisitor, openChat } from '../../fixtures/webapp/visitor.mjs'

const PHONE = { viewport: { width: 390, height: 780 } }
const SIZE = { width: 600, height: 400 }
/** In each of two chats. */
const [ALBUMS, PER_ALBUM] = [5, 10]
const MOVE_MS = 280_000
const EXPORT = '13/03/2024, 10:01 - Ben: Do you remember?\n13/03/2024, 10:02 - Ana: Of course\n'

type Member = ReturnType<typeof member>

async function sendAlbums(from: Member, chat: string, jpeg: Buffer) {
  for (let album = 0; album < ALBUMS; album++) {
    const files = []
    for (let n = 0; n < PER_ALBUM; n++) {
      files.push((await from.upload(`/uploads?name=${album}-${n}.jpg&type=image/jpeg&width=${SIZE.width}&height=${SIZE.height}`, jpeg)).id)
    }
    await from.call('POST', `/chats/${chat}/messages`, { text: `Album ${album}`, files })
  }
}

/** No photo has a preview, so a tile shows a picture only with the whole file. */
async function showsAlbums(page: Page, chat: RegExp) {
  await openChat(page, chat)
  for (let album = ALBUMS - 1; album >= 0; album--) {
    const message = row(page, `Album ${album}`)
    await message.scrollIntoViewIfNeeded()
    const widths = () => message.locator('.file-picture img').evaluateAll((all: HTMLImageElement[]) => all.map(({ naturalWidth }) => naturalWidth))
    await expect.poll(widths).toEqual(Array<number>(PER_ALBUM).fill(SIZE.width))
  }
}

test('a move brings notes, an import, a left chat and 100 photos', { tag: '@chromium' }, async ({ browser, nodes, step, watch }) => {
  const { alice, family, origin, id } = await startLaptop(nodes)
  const ben = member(await nodes.add('Ben', '--local-mailboxes'))
  await ben.call('POST', '/joins', { link: (await family.call('POST', '/invites', {})).link })
  await eventually('Ben is in', async () => (await family.memberNamed('Ben'))?.online)
  let [old, fresh] = [await newVisitor(browser, 'old phone', watch, PHONE), await newVisitor(browser, 'new phone', watch, PHONE)]

  step('move: the old phone gets what no other device has')
  const jpeg = await photo(old, SIZE)
  const [notes, club] = [await alice.call('POST', '/chats', { notes: true }), await alice.call('POST', '/chats', { title: 'Old club', no_server: true })]
  await sendAlbums(alice, notes.id, jpeg)
  await sendAlbums(alice, club.id, jpeg)
  await callsOnChat(alice, club.id).call('POST', '/leave')
  await alice.upload(`/chats/${id}/imports?name=chat.txt`, EXPORT)
  await moveFromLaptop(nodes, alice, old, MOVE_MS)

  step('move: the new phone counts the files, and both pages are closed')
  await beginMove(old, fresh)
  await incomingMove(fresh).getByText(/^files left to copy: \d+$/u).first().waitFor()
  await expect(incomingMove(fresh).getByRole('status')).toHaveText('Keep DeMes open on both devices.')
  await old.close()
  await look(fresh, 'move incoming')
  await fresh.close()

  step('move: it goes on, and the old phone is wiped when it is ready')
  old = await newTab(old.context(), 'old phone', watch)
  await old.goto(origin)
  await openMove(old, true)
  await old.getByRole('listitem').filter({ hasText: 'Old club' }).waitFor()
  await look(old, 'move waits')
  fresh = await newTab(fresh.context(), 'new phone', watch)
  await fresh.goto(origin)
  await old.getByText(READY).waitFor()
  await incomingMove(fresh).getByText(/^Everything is here/u).waitFor()
  await look(fresh, 'move arrived')
  await finishMove(old)
  await old.context().close()

  step('move: the new phone has everything')
  await incomingMove(fresh).waitFor({ state: 'detached' })
  await showsAlbums(fresh, /Note to self/u)
  await say(fresh, 'A new note')
  await settled(fresh, 'A new note')
  await showsAlbums(fresh, /Old club/u)
  await openChat(fresh, /Family/u)
  await log(fresh).getByText('Do you remember?').waitFor()
  await say(fresh, 'From my new phone')
  await eventually('Ben reads her', async () => (await ben.call('GET', `/chats/${id}/messages`)).messages.some(({ text }: { text: string }) => text === 'From my new phone'))
})
