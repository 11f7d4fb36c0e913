// Rotates both keys by changing only the files of running programs. Their variables keep the first keys throughout.
import { readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { PRESENT } from '#e2e/compatibility/release.ts'
import { buildPlan } from '#e2e/compatibility/testing/campaign.ts'
import { TIMEOUT_MS } from '#e2e/compatibility/testing/cluster.ts'
import { Site } from '#e2e/compatibility/testing/site.ts'
import { ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { addKey, type Entries, KEY_KINDS, retireKeys, switchKey } from '#operator/bootstrap/keyring.ts'
import { createIssuer } from '#operator/bootstrap/testing/issuer.ts'

const { hub, signing } = KEY_KINDS
const NODES = ['edge-a', 'edge-e'] as const

let site: Site
afterEach(() => site.close())

function plan(round?: number): ReturnType<typeof buildPlan> {
  const { tiers, ...others } = buildPlan(round, NODES)
  return { ...others, tiers: tiers.filter(({ name }) => name === 'east') }
}

async function mount(entries: Entries): Promise<void> {
  for (const [name, text] of Object.entries({ ...entries, 'hub-ca.crt': entries['ca.crt'] ?? '' })) {
    await writeFile(join(site.secrets, 'new'), text)
    await rename(join(site.secrets, 'new'), join(site.secrets, name))
  }
}

async function train(round: number): Promise<number | undefined> {
  await site.apply(plan(round))
  await site.waitForRound(round)
  return (await site.campaign()).current?.received
}

it(
  'keeps training and serving through a rotation, a broken file, a rollback and a restart',
  { timeout: TIMEOUT_MS },
  async () => {
    site = await Site.open()
    const read = async (name: string) => [name, await readFile(join(site.secrets, name), 'utf8')] as const
    const first = Object.fromEntries(await Promise.all(['signing.key', 'tls.crt', 'tls.key'].map(read)))
    const newKey = await signing.generate()
    const newCertificate = await (await createIssuer())()
    const keyId = signing.identify(newKey).id
    const caId = hub.identify(newCertificate).id
    const port = await findStablePort()
    await mount({ 'signing.pub': site.signingKey, 'ca.crt': site.authority })
    await site.startHub(PRESENT)
    await site.applyModel()
    await site.until(async () => (await site.model()).phase === ModelState_Phase.READY, 'admission')
    await site.apply(plan())
    const agent = await site.startAgent(PRESENT, port)
    await site.startController(PRESENT, 'east')
    for (const node of NODES) await site.startPod(PRESENT, node)
    await site.waitForAgent(1)
    await train(1)
    await site.waitForAgent((await site.publish(1)).version)

    const added = addKey(hub, addKey(signing, { ...first, 'ca.crt': site.authority }, newKey), newCertificate)
    const switched = { ...switchKey(hub, added), 'signing.key': newKey['signing.key'] ?? '' }
    const isReported = async (trust: object) =>
      await expect
        .poll(site.readTrust, { timeout: TIMEOUT_MS })
        .toMatchObject({ signingKey: keyId, groups: [{ trust }] })
    await mount(switched)
    await isReported({ signers: [keyId], authorities: [expect.any(String), caId] })
    await mount(retireKeys(hub, retireKeys(signing, switched)))
    await site.until(() => agent.log.split('reloaded the list').length > 4, 'the agent to drop both old keys')
    await mount({ 'signing.pub': 'broken', 'ca.crt': 'broken' })
    await site.until(() => agent.log.split('failed to reload').length > 2, 'the agent to report both files')

    // Every program must reconnect, and verify the new certificate with the last good file.
    site.authority = newCertificate['ca.crt'] ?? ''
    await site.startHub(PRESENT)
    await site.applyModel({ version: 1 })
    expect(await train(2)).toBe(NODES.length)
    await site.waitForAgent(1)
    await isReported({ signingKeys: [keyId], signers: [keyId], authorities: [caId] })

    await mount({ ...newKey, ...newCertificate })
    await site.killAll()
    const offline = await site.startAgent(PRESENT, port)
    await site.until(
      () => /restored installed model|no installed version/.test(offline.log),
      'the agent to start',
    )
    expect(offline.log).toMatch(/"version":1,"msg":"restored installed model"/)
  },
)
