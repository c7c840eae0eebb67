// Three people come and go on phones, with each kind of delivery. With SHOTS, each screen is saved.
/* oxlint-disable no-await-in-loop */
import assert from 'node:assert/strict'
import { axe } from '../fixtures/axe.mjs'
import { member, until } from '../fixtures/member.mjs'
import { composer, row, say } from '../fixtures/page.mjs'
import { missingRelay, startRelay } from '../fixtures/relay.mjs'
import { test } from '../fixtures/test.ts'

const [ANA, BEN, CLEO] = ['Anastasia-Konstantinopoulou', 'Benedikt-Okafor-Lindqvist', 'Cleopatra-Nyambura']
/** Who is online on each day. The first one writes. */
const WEEK = [[ANA, BEN, CLEO], [ANA], [BEN], [BEN, ANA], [ANA], [CLEO], [CLEO, ANA, BEN]]
const ALONE = { together: /^Not sent yet\. It goes out when/u, mailbox: /^Sent to the mailbox\..*You can close DeMes\.$/u, server: /^Sent to the server\..*You can close DeMes\.$/u }
const ABOUT_DELIVERY = /offline|no host|wait|not sent|sent (to|when)|mailbox|has it|closed DeMes/iu
const JARGON = /keeper|always-on|relay|voter|council|settle/iu

/** Founds the chat, and returns its path. */
async function found(nodes, delivery, flags) {
  const all = await Promise.all(WEEK[0].map(async (name) => member(await nodes.add(name, ...flags))))
  const [ana, ...guests] = all
  const chat = `/chats/${(await ana.call('POST', '/chats', { title: 'Lake trip' })).id}`
  if (delivery === 'mailbox') {
    await Promise.all(all.map((one) => one.call('PATCH', '/network/settings', { mailboxes: true })))
    await ana.call('PUT', `${chat}/mailbox`, {})
  }
  if (delivery === 'server') await nodes.add('box', '--keeper', '--join', nodes.command(ANA, ['invite', '--keeper']).split(/\s/u)[0])
  const { link } = await ana.call('POST', `${chat}/invites`, {})
  await Promise.all(guests.map((guest) => guest.call('POST', '/joins', { link })))
  for (const one of all) {
    await until('three vote, and all are connected', async () => {
      const { members = [] } = (await one.call('GET', '/chats')).chats[0] ?? {}
      const isReady = members.filter(({ online, no_mailbox: lacksMail }) => online && !lacksMail).length === (delivery === 'server' ? 4 : 3)
      return isReady && members.filter(({ council }) => council).length === 3
    })
  }
  return chat
}

async function checkScreen(page, isAlone) {
  const lines = [...(await page.locator('.chat').innerText()).split('\n'), await composer(page).getAttribute('placeholder')]
  const notices = lines.filter((line) => ABOUT_DELIVERY.test(line))
  assert.ok(isAlone ? notices.length === 1 : notices.length <= 1, notices.join('\n'))
  assert.deepEqual(lines.filter((line) => JARGON.test(line)), [])
  assert.equal(await page.locator('.banner-warn').count(), 0)
  assert.ok(await page.locator('.status-line button').count() <= 1)
  assert.ok(await page.locator('.bar-who').evaluate((who) => who.scrollWidth <= who.clientWidth), 'the header is cut off')
}

test.use({ guests: [], lobby: false, missing: missingRelay })

for (const delivery of Object.keys(ALONE)) {
  test(`week ${delivery}`, async ({ browser, nodes, watch, step }) => {
    await nodes.kill('alice')
    const flags = ['--local-mailboxes', '--suggest-relay', await startRelay(nodes)]
    const chat = await found(nodes, delivery, flags)
    for (const [day, present] of WEEK.entries()) {
      step(`week: day ${day + 1}`)
      const before = WEEK[day - 1] ?? present
      await Promise.all(before.filter((name) => !present.includes(name)).map((name) => nodes.kill(name)))
      await Promise.all(present.filter((name) => !before.includes(name)).map((name) => nodes.restart(name, ...flags)))
      const url = nodes.urls[present[0]]
      await until('the writer knows who is here', async () => (await member(url).call('GET', chat)).members.filter(({ online, keeper }) => online && !keeper).length === present.length)
      const context = await browser.newContext({ locale: 'en-GB', viewport: { width: 390, height: 700 }, colorScheme: day % 2 === 0 ? 'light' : 'dark' })
      const page = await context.newPage()
      page.setDefaultTimeout(30_000)
      watch(page, present[0])
      await page.goto(url)
      await say(page, `Day ${day + 1}`)
      const isAlone = present.length === 1
      if (isAlone) await page.locator('.status-line').getByText(ALONE[delivery]).waitFor()
      else await row(page, `Day ${day + 1}`).getByRole('button', { name: /^(Delivered|Read)/u }).waitFor()
      if (present.length === 2) await page.locator('.status-line').getByText(`Everyone but ${CLEO} has it.`).waitFor()
      if (day === WEEK.length - 1) for (const each of WEEK.keys()) await row(page, `Day ${each + 1}`).waitFor()
      if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/week-${delivery}-${day + 1}.png`, animations: 'disabled' })
      await checkScreen(page, isAlone)
      if (day === 1) assert.deepEqual(await axe(page, 'alone'), [])
      await context.close()
    }
  })
}
