// demes node renew-certificate, with pebble as the authority: see hosting.mjs.
import assert from 'node:assert/strict'
import { missingForHosting, newHosting, ORIGIN } from '../../fixtures/webapp/hosting.mjs'
import { WEBAPP_TEST } from '../../fixtures/webapp/site.mjs'
import { test } from '../../fixtures/webapp/test.ts'

test.use({
  missing: WEBAPP_TEST.missing ?? missingForHosting(),
  async nodes({ program }, use) {
    const hosting = await newHosting(program, '')
    await use(hosting)
    hosting.close()
  },
})

const servedSerial = ({ computer }) =>
  computer.run('sh', '-c', 'openssl s_client -connect "$0:443" </dev/null 2>/dev/null | openssl x509 -noout -serial', new URL(ORIGIN).hostname)

test('a command orders a certificate at once, and reports the result', async ({ nodes, step }) => {
  step('certificate: the authority cannot reach the server')
  await nodes.internet.drop('tcp dport { 80, 443 }')
  const server = await nodes.startServer('box')
  await assert.rejects(server.command('node', 'renew-certificate'), /has failed: validate by .*\n.*It tries again on/)

  step('certificate: the ports are opened during the pause')
  await nodes.internet.drop()
  assert.match(await server.command('node', 'renew-certificate'), /has a new certificate, valid until/)
  await nodes.awaitCertificate()

  step('certificate: a valid one is replaced')
  const first = await servedSerial(server)
  await server.command('node', 'renew-certificate')
  assert.notEqual(await servedSerial(server), first)
})
