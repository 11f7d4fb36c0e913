// The description of each fault suite in docs/reference/reliability.md.
import type { Page } from '#build/report/page.ts'

export const RELIABILITY: Page = {
  title: 'Reliability',
  command: 'make faults',
  folder: 'e2e/faults',
  mustReach: true,
  intro:
    'Each suite injects faults and checks the outcome. A result outside its limit in ' +
    '[reliability.json](reliability.json) is marked as failed and fails the command. Each suite runs on one ' +
    'machine; power loss and real wide-area networks are not measured.',
  headlines: {
    'What survives faults': [
      ['Updates sent while links break and processes crash', 'ledger', /^updates sent/],
      ['Acknowledged updates lost', 'ledger', /^acknowledged updates lost/],
      ['Updates counted twice', 'ledger', /counted twice/],
      ['Accepted updates trained again after a crash', 'kills', /retrained/],
      ['Masked updates lost', 'masks', /updates lost/],
      ['Injected faults after which the operator does not converge', 'reconcilers', /diverge/],
      ['Histories that exceed a privacy budget', 'budgets', /violation/],
      ['Availability of agents in a disconnected zone', 'outages', /^availability/],
      ['Failed predictions while versions switch', 'rollouts', /^failed requests/],
      ['Sensor readings lost or stored twice in restarts', 'collector', /lost or stored twice/],
    ],
    'What faults cost': [
      ['Longest time until a restarted hub resumes its round', 'kills', /restarted hub/],
      ['Time until a stalled download resumes', 'transfers', /download, link stalled/],
      ['Sensor data that a crash of the collector can lose', 'collector', /^maximum age/],
      ['False gate failures at the threshold, with unequal nodes', 'gates', /failures, node error rates/],
      [
        'Wrong predictions while an EdgeModel is missing (requests fail instead)',
        'restores',
        /^model without an object: wrong/,
      ],
      [
        'Wrong predictions during a move to a new cluster (requests fail instead)',
        'restores',
        /^new cluster: wrong/,
      ],
    ],
  },
  parts: {
    ledger: {
      text:
        'Nodes send updates through edge controllers to a hub while links fail and processes are killed or ' +
        'replaced. Each update is identifiable in the sum, which exposes losses and duplicates.',
    },
    kills: {
      text:
        'Hubs and edge controllers are killed at random times or around disk writes, then restarted. The round ' +
        'must complete with all updates.',
    },
    noise: {
      text:
        'A hub merges three updates with FedAdam under a `Nodes` guarantee. In each round it is killed before or ' +
        'after one disk operation between the commit and the deletion of the noise key. The result is compared ' +
        'with an uninterrupted merge with the same key, and the volume is searched for the key.',
    },
    sites: {
      text:
        'Three sites run a registered trainer that marks each of its updates in the model, through a proxy that breaks connections. ' +
        'After a round, a site, the hub or the operator is killed. Then a node, a site in a bare network namespace and the pod ' +
        'of the site chart train together on a cluster, and are compared with a local run of three nodes with the same names.',
    },
    plants: {
      text:
        'Three [plants](../guides/plants.md) each have a Mosquitto with a password, a log of work orders, and 25 synthetic readings ' +
        'per second. Two sites are processes. The third is the chart’s pod, which runs under `restricted` until a Helm upgrade moves ' +
        'its log from a claim to a `hostPath`. After a campaign and a rollout, that pod is cut off from the hub and deleted. Its ' +
        'readings then shift, and so does the heat at which a pump fails. The link returns after one drift period of 60 s.',
    },
    masks: {
      text:
        'Training pods whose engine returns a given update run secure aggregation with a hub, in groups of 17 or 20. In each ' +
        'round links are cut, and the hub or half of the pods are killed at a random disk operation. In some runs, nodes also ' +
        'drop out before they upload. The merged model must contain every other update exactly once.',
    },
    fuzz: {
      text:
        'Valid messages, headers and updates of training pods and edge controllers are damaged at random, and so are data files. A parser must ' +
        'reject an input, or return one that is safe to use. A real hub must end its round without an internal error, ' +
        'merge the honest update, and store and show only valid state. One seed; no coverage guidance.',
    },
    audit: {
      text:
        'The hub merges two fleets that differ in one node under a `Nodes` guarantee, each time with a new noise key, and an ' +
        'observer who knows all other updates guesses the fleet. Figures are lower bounds at 99.9 % confidence. ' +
        'Most merges run in memory; 100 are repeated from the files and must have the same bits. The released metric is not audited.',
    },
    collector: {
      text:
        'A collector is killed at random times while a device sends a counter. It then receives ten times its ' +
        'design load, and invalid messages. Finally, an OPC UA server (asyncua) is frozen with SIGSTOP.',
    },
    actuators: {
      text:
        'Ten collectors each control 20 devices through Mosquitto, with a fake agent. Brokers and collectors are ' +
        'killed, and devices disconnect for at least 1.5 s. Half of the devices have persistent sessions, and ' +
        'half send a backlog on reconnecting.',
    },
    modbus: {
      text:
        'Node-RED runs [a flow](../../examples/modbus/flow.json) between a pymodbus TCP server with two units and Mosquitto. ' +
        'A collector stores the registers, and its actuators write a coil and a set point. Reads of one unit then fail, and the ' +
        'server is killed for 8 s and loses its outputs. The Modbus nodes use modbus-serial instead of their own fork of it.',
    },
    reconcilers: {
      text:
        'Ten scenarios run on a real API server. Each plan breaks one write, read, event or hub call. The cluster ' +
        'must converge to the state of a fault-free run, then stop writing.',
    },
    budgets: {
      text:
        'The operator’s reconcilers run random histories under one or two [PrivacyBudgets](../kinds/privacybudget.md), ' +
        'with an in-memory API server, lagging caches and a fake hub. Campaigns race, change and are deleted, limits ' +
        'change, the operator crashes around any request, and the hub restarts or is restored. Every round that the hub ' +
        'releases must already be in each account, and the total must stay within the limit.',
    },
    mutants: {
      text: 'The reconciler plans run against operators with one deliberate bug each.',
      hideNotes: true,
    },
    outages: {
      text: 'One of two zones is partitioned for a round. Later, an edge controller’s node disappears mid-round.',
    },
    restores: {
      text:
        'The hub’s volume is lost or replaced by an older backup, objects get new UIDs, and the cluster is ' +
        'replaced, using the commands in [backup.md](../guides/backup.md). Agents receive inference requests ' +
        'throughout. A response is wrong if the node’s version went backward or the same version changed its ' +
        'prediction.',
    },
    moves: {
      text:
        'The hub [moves](../guides/backup.md#move-the-hub) to another node and address during a campaign, and back ' +
        'after that node is lost. It also moves to another storage class. Local volumes that the suite creates stand in for those of K3s. Twenty backups are taken at random moments of a campaign, and each is restored.',
    },
    city: {
      text: 'Chromium watches the page of the example `city` while a node is cut off, the hub restarts and the application loses its role.',
    },
    alerts: {
      text:
        'Nine faults hit a cluster with the chart’s [monitoring](../guides/monitoring.md), one of them while another ' +
        'lasts. A real Prometheus loads the installed rules, and discovers pods as the Prometheus Operator would ' +
        'for the installed PodMonitors. Alerts wait 10 s instead of minutes, and report events for 90 s. The ' +
        'dashboards’ queries run against Prometheus, without Grafana.',
    },
    trainers: {
      text:
        'A Python [trainer](../guides/flower-nvflare.md) runs in containers on four nodes, in zones, with `Int8`. ' +
        'Trainers, Tributary’s containers and the hub are killed during training, upload and evaluation. Each ' +
        'update marks its own cell of a tensor with a counter from its local state, which exposes losses and ' +
        'duplicates. Five short campaigns then have one failure each: on one node, or on all for the ' +
        'image, which is missing and has the pull policy `Never`.',
    },
    sources: {
      text:
        'A hub with the real compiler takes `Xenova/all-MiniLM-L6-v2` from Hugging Face, over a connection that ' +
        'breaks every 20 MB. The suite needs access to huggingface.co, or a mirror in `HF_ENDPOINT`.',
    },
    imports: {
      text:
        'Pretrained ResNet-18 reaches four nodes by four routes, and their answers are compared with PyTorch’s. The hub is ' +
        'killed during a second push. The operator is then stopped, and the aggregated API is turned off.',
    },
    preflight: {
      text:
        'Ten mistakes are seeded on three nodes before a campaign exists, and [`tributary preflight`](../guides/install.md#check-the-nodes) runs ' +
        'before and after their repair. A foreign certificate, a full disk and a stopped kubelet are repaired without the printed command.',
    },
    transfers: { text: 'Uploads and downloads over a link that disconnects or silently stalls.' },
    upgrade: {
      text:
        'Under requests, Helm upgrades the previous release, rolls back after the new one has created objects, and upgrades again. Every stage trains a version. ' +
        'A rollout that the previous release has started waits at its canary throughout, and is then promoted and undone.',
    },
    surge: {
      text:
        'Two agents are upgraded from an earlier release and restarted with `agent.surge`, under requests on new and keep-alive ' +
        'connections, also while one model is unusable. Then the value is turned off and on.',
    },
    'shared-nodes': {
      text:
        'A namespace’s administrator runs the tutorial’s campaign in a labeled namespace, on an administrator’s profile with a ' +
        'running sensor. That user then tries to reach the host with pods, workloads, changed images, debug containers, `exec` and a token.',
    },
    'small-node': {
      text:
        'Two nodes run the chart’s values for 1 GB. Their kubelets see 1 GiB, limit all pods together to 600 MiB and evict nothing. ' +
        'Under continuous requests, a normal campaign is followed by one that needs more memory than the node has. Then the agents ' +
        'are upgraded with the chart’s commands for zones.',
    },
    rotation: {
      text:
        "The signing key and the hub's CA rotate during a campaign and under requests. Of three nodes, one is cut off " +
        'until after the switch.',
    },
    tiers: {
      text: 'The same campaign runs without zones (flat) and with an edge controller in each of four zones.',
    },
    gates: {
      text:
        'A rollout gate evaluates five-node fleets whose error rate is exactly at its threshold, after every ten ' +
        'predictions per node. Every failure is therefore a false alarm.',
    },
    rollouts: {
      text:
        'Two agents serve continuously while their model switches between versions. Afterwards, idle rollouts ' +
        'must cause no writes.',
    },
    installs: {
      text:
        'An agent is killed at every disk operation while it installs, rolls back or promotes a version. After ' +
        'restarting, it must serve the old or new version intact.',
    },
    'agent-load': {
      text:
        'An agent limited to 512 MiB receives malformed, oversized and stalled requests, separately and then ' +
        'mixed for ten minutes, alongside a well-behaved client. Two valid requests need nearly all of its memory. ' +
        'They must succeed alone, but may get status 413 in the mix, where a second model is loaded.',
    },
    models: {
      text:
        'Twenty models that expand to gigabytes, compute for minutes, are corrupt or are just large are submitted ' +
        'while a campaign runs. Each must train or be rejected with a reason.',
    },
    release: {
      text:
        '`make release` runs twice and must produce identical files, which are then installed on a cluster ' +
        'without a registry.',
    },
    publish: {
      text:
        '`make publish` pushes a release to a real registry, twice. Helm installs the chart from there, the nodes ' +
        'pull the images, and a campaign runs.',
    },
    exports: {
      text:
        'A campaign runs and is deleted while the [bucket for its rounds](../guides/monitoring.md#export-rounds-to-a-data-warehouse) is down. The hub ' +
        'is killed, the bucket returns, and a second campaign reuses the name. Both are then exported to MLflow twice.',
    },
    arm64: {
      text:
        'The ARM64 package runs under QEMU as two processors. Each shares a campaign with an x64 node, and trains ' +
        'two examples for one round.',
    },
    standalone: {
      text:
        '[`tributary serve`](../guides/standalone.md) runs from the release’s archives and follows a real registry. ' +
        'The x64 archive runs in a root file system with only glibc and BusyBox, where it is also killed at random ' +
        'times while it downloads and installs versions of 20 MB.',
    },
    idle: {
      text:
        'The API server counts writes by the operator and hub in an idle installation, including one operator ' +
        'restart.',
    },
  },
}
