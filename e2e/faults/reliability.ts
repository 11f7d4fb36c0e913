// The description of each fault suite in docs/reference/reliability.md.
import type { Page } from '#build/report/page.ts'

export const RELIABILITY: Page = {
  title: 'Reliability',
  command: 'make faults',
  folder: 'e2e/faults',
  mustReach: true,
  intro:
    'Each part breaks something on purpose, many times, and judges what is left. A missed goal stays in the table, with the reason. ' +
    '[reliability.json](reliability.json) has the details of each row.',
  parts: {
    ledger: {
      text:
        '50 nodes send updates through 5 edge controllers and a hub, while links fail and processes are killed or replaced. ' +
        'Each update leaves a trace in the sum, which shows whether it is missing or counts twice.',
    },
    kills: {
      text:
        'Hubs and edge controllers are killed at random moments of a round, or around a write to the disk, and started again. The round must ' +
        'end with all updates, and no node may train again what was accepted.',
    },
    collector: {
      text:
        'A device counts, and the collector of its node is killed at random moments. Then messages come ten times as fast as it is made for, ' +
        'and some that are no readings. Last, an OPC UA server (asyncua) is frozen with SIGSTOP.',
    },
    actuators: {
      text:
        'Ten collectors switch 20 devices each through Mosquitto, with a stand-in for the agent. Brokers and collectors are killed, and ' +
        'devices lose their link for 1.5 s or more. Half of the devices have persistent sessions, and half send a backlog when they return.',
    },
    reconcilers: {
      text:
        'Ten scenarios run on a real API server, first without a fault. Then each plan breaks one write, read, event or call ' +
        'to the hub. The cluster must end in the same state, and then be quiet.',
    },
    mutants: {
      text: 'The same plans against operators with one mistake each. They must notice every mistake.',
    },
    outages: {
      text:
        'A cluster with two zones. One zone is cut off for a round; later a node that runs an edge controller disappears in the middle ' +
        'of one.',
    },
    restores: {
      text:
        'The hub loses its volume or gets an older one, objects return with new UIDs, and the cluster is replaced, with the commands of ' +
        '[backup.md](../guides/backup.md). Every agent gets inference requests throughout. A response is wrong if its version is older than ' +
        'an earlier one from that node, or if the same version predicted something else before.',
    },
    transfers: {
      text: 'Uploads and downloads over a link that is cut every 5 MiB, or that falls silent without a word.',
    },
    upgrade: {
      text: 'A campaign goes on while Helm upgrades the cluster from 0.1.0 to today’s release.',
    },
    'older-agents': {
      text: 'Agents of 0.1.0 with today’s operator and hub: a version reaches them in steps, and each by a pin.',
    },
    tiers: {
      text:
        'The same campaign without zones and with an edge controller in each of four zones: the same model, and fewer ' +
        'bytes at the hub.',
    },
    gates: {
      text:
        'The gate of a rollout judges fleets whose answers are exactly as bad as it allows, after every ten answers of each of five nodes. ' +
        'Whatever it fails there, it fails by chance.',
    },
    rollouts: {
      text:
        'Two agents answer without a pause while the version of their model goes back and forth. Then one rollout has ended and another ' +
        'one waits, and nobody may write anything.',
    },
    installs: {
      text:
        'An agent is killed at every operation on the disk while it installs a version, goes back to one, or lets one take over that waited. ' +
        'After the restart the old or the new version must answer, whole.',
    },
    'agent-load': {
      text:
        'An agent with 512 MiB gets malformed, oversized and stalled requests, first alone and then mixed for ten minutes, beside a ' +
        'well-behaved client. It must not restart, and nothing may count against its model.',
    },
    models: {
      text:
        'Twenty model files that unfold to gigabytes, compute for minutes, are broken or simply large, beside a campaign that goes on. Each must be ' +
        'refused by name, or train.',
    },
    release: {
      text: '`make release` runs twice and must write the same files. A cluster without a registry is installed from them.',
    },
    idle: {
      text:
        'A complete installation in which nothing happens, apart from one restart of the operator. The API server counts what ' +
        'operator and hub write.',
    },
  },
}
