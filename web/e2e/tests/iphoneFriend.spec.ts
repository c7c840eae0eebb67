// On a phone, the invite card of a new chat keeps what the user unfolds in view, and has one answer about iPhones.
import { expect, type Locator } from '@playwright/test'
import { member } from '../fixtures/member.mjs'
import { chatIn, inviteLink, log } from '../fixtures/page.mjs'
import { test } from '../fixtures/test.ts'

test.use({ guests: [], lobby: false })

/** Resolves once the list has reacted to a change of its size. */
const afterLayout = (list: Locator) => list.evaluate(() => new Promise((done) => void requestAnimationFrame(() => requestAnimationFrame(done))))

for (const height of [664, 560]) {
  test(`the question about an iPhone stays in view at 390 × ${height}`, async ({ page, nodes }) => {
    await page.setViewportSize({ width: 390, height })
    const alice = member(nodes.urls['alice'])
    await alice.call('POST', '/chats', { title: 'Duck pond' })
    await page.goto(nodes.urls['alice'] ?? '')
    await chatIn(page, 'Duck pond').or(log(page)).first().click()
    await page.getByRole('button', { name: 'Create invite link' }).click()
    await inviteLink(page)

    const options = page.getByRole('button', { name: 'Options', exact: true })
    await options.click()
    await afterLayout(log(page))
    await expect(options).toBeInViewport({ ratio: 1 })

    const question = page.getByRole('button', { name: 'A friend has an iPhone?' })
    await question.click()
    await expect(page.getByRole('button', { name: 'Add your own server' })).toBeAttached()
    await afterLayout(log(page))
    await expect(question).toBeInViewport({ ratio: 1 })

    const answer = /There is no iPhone app\. .*use a computer, or .*a link that opens in a browser/iu
    await expect(page.locator('p', { hasText: answer })).toBeInViewport()
    await expect(page.getByLabel('Send this to the people you want to invite')).toHaveValue(answer)
  })
}
