// Defines the text of docs/reference/performance.md and selects the result rows for that page.
import type { Page } from '#build/report/page.ts'

export const PERFORMANCE: Page = {
  title: 'Performance',
  command: 'make bench',
  folder: 'bench',
  intro:
    'Compared systems run on the same machine, and Tributary’s figure comes first. Each link leads to the method and ' +
    'its caveats. GPU training is not measured. [performance.json](performance.json) has all rows, full notes and goals.',
  headlines: {
    'Main figures': [
      ['Accuracy on skewed digits, minus Flower’s', 'accuracy', /^accuracy.*non-IID/],
      ['A CNN’s training step, against PyTorch', 'training', /^cnn, SGD, batch 10, 1.*eager/],
      ['A round with almost no training, against Flower', 'round', /^elapsed time per round against/],
      ['Merging with FedAvg, against Flower', 'aggregation', /from disk.*aggregate_fit/],
      ['An Int8 upload, against NVFlare', 'bytes', /^upload.*Int8.*CNN/],
      ['The edge image, against PyTorch and Flower', 'image', /^edge-agent image/],
      ['An idle agent and its fetcher, against Flower', 'idle', /idle agent/],
      ['The hub’s CPU time per round, 1,000 of 10,000 nodes', 'fleet', /^hub CPU.*1,000 of 10,000/],
    ],
    'Where Tributary is slower or loses accuracy': [
      [
        'A ResNet’s training step on two threads, against PyTorch',
        'training',
        /^resnet, SGD, batch 50, 2.*eager/,
      ],
      ['Receiving and merging, against gRPC and Flower', 'aggregation', /both with TLS/],
      ['Reading long CSV numbers, against pandas', 'reading', /against pandas, all digits/],
      ['Serving a JPEG, against bare ONNX Runtime', 'serving', /JPEG/],
      ['Accuracy lost to `Rows` privacy at epsilon 4', 'privacy', /to Rows/],
      ['Accuracy lost to an attack on skewed data, despite clipping', 'attacks', /non-IID, Optimal_Inner/],
    ],
  },
  parts: {
    training: {
      text:
        'Best of up to nine runs: CPU time with one thread, elapsed time with two. `cnn` is McMahan’s CNN. ' +
        '`resnet` and `mobilenet` take arrays, so their BatchNormalization prevents splitting a batch across threads: they use ' +
        '1.2 to 1.7 cores where PyTorch uses 2. Small CNN batches also leave threads partly idle. ' +
        'Matrix products dominate the 2NN and cost both sides the same.',
      show: /^2nn, SGD, batch 10, 1.*eager|^cnn, SGD, batch 10.*eager|^lstm-96, SGD, batch 10, 1|^transformer, SGD, batch 10, 1.*eager|memory, cnn, SGD/,
    },
    'dp-sgd': {
      text:
        'CPU time of one DP-SGD step, against the faster of Opacus’s hooks and ghost clipping. `softmax` has 1,970 parameters, ' +
        '`head` 10,250 and `mlp` 6,922. Tributary’s noise is cryptographic, which Opacus’s is not here. ' +
        '**Tributary can be slower for the CNN,** because it differentiates one example at a time. On an Intel Xeon, ' +
        'with older versions of both systems, it took 1.42 times as long.',
    },
    adapters: {
      text:
        'MiniLM classifies Debian’s fortunes into four topics, with rank-8 LoRA on queries and values. ' +
        'Two-node campaigns are compared with Tributary’s own full fine-tuning.',
    },
    language: {
      text:
        'Container trainers in PyTorch on two nodes, with generated maintenance tickets. Held-out tickets name their ' +
        'faults in other words, but follow the same template, so both tasks are easy. DistilGPT2 trains rank-8 LoRA ' +
        'adapters; MiniLM trains its last two layers to tell four topics apart.',
    },
    'torch-export': {
      text:
        'The built-in engine trains files from `tributary_fl.torch.export` with SGD, and `load` reads the version back. ' +
        'Dropout is off, and BatchNorm’s running variance is not compared: PyTorch’s is the sample variance.',
    },
    gpu: {
      text: 'None of the GPU benchmarks (CNN, ResNet, transformer, adapters) has a result.',
      show: /^cnn, one step/,
    },
    aggregation: {
      text:
        'The other systems merge in memory. FedAvg is limited by memory bandwidth. Krum uses float64 so that ' +
        'rounding cannot change its choice. Only Tributary hashes and persists each update; TLS and hashing ' +
        'cost more than merging.',
      show: /aggregate_fit|^median.*ByzFL|^trimmed.*ByzFL|^Krum|whole processes|both with TLS|trip against Python/,
    },
    round: {
      text:
        'Two nodes, a 10 MB model and almost no training. With 45 MB, a Python trainer adds noise to the model and ' +
        'answers an evaluation, while Flower’s clients only return the model. ' +
        'Flower runs without TLS or persistence. **The CPU ' +
        'figure favors Tributary:** it includes Flower’s first round but not Tributary’s. Elapsed time ' +
        'excludes both.',
    },
    'campaign-cost': {
      text:
        'CPU time of the installed npm package, with all its processes, best of up to three runs. `run` trains two nodes on 160 rows ' +
        'for eight steps each, and `check` reads 14 manifests. `simulate` trains a 784-32-10 network on 100 nodes with 40 digits ' +
        'each, in four steps a round. A round is a tenth of the difference between 11 rounds and one; the start is the rest ' +
        'of that one round, and includes reading 5,000 digits from CSV. The PyTorch loop trains, averages and evaluates as ' +
        'much, on one thread. **The loop is faster,** because it has no operator or hub, and does not hash, validate or store updates. ' +
        'The three tables have 5,000 generated rows, eight numbers and a label each. `init`, `simulate --out` and `run --out` get no other settings, ' +
        'so they also train each node alone. The script trains an `MLPClassifier` with the same two hidden layers of 128 units, batch size ' +
        'and number of epochs, on the pooled rows and on each table, with one thread. It scores only the final models, and rates no inputs.',
    },
    masking: {
      text:
        'One group of 25 nodes with a threshold of 17, against `SecAggPlusWorkflow` and `secaggplus_mod` with 25 shares and the ' +
        'same threshold. On each side, the server and all nodes share one process and train nothing. In the first row, both ' +
        'run their whole protocol and only encode and decode its messages. The second has the same figure for Flower, but adds ' +
        'Tributary’s TLS, downloads, hashing, disk writes and an evaluation. Flower gets cheaper with fewer shares, and then ' +
        'tolerates fewer dropouts and colluding nodes.',
    },
    bytes: {
      text: 'Real updates and model versions. Downloads are bit-exact.',
      show: /^upload.*CNN|lossless.*CNN/,
    },
    accuracy: {
      text: 'Handwritten digits, with identical splits and seeds. All differences are within noise.',
      show: /^accuracy.*non-IID|^rounds.*CNN/,
    },
    attacks: {
      text:
        '4 of 20 nodes run ByzFL’s attacks against the hub’s merge, with `Adaptive` clipping and `maxSamples` equal to a ' +
        'node’s samples, unless a row says otherwise. Softmax regression on the digits at 14 × 14, 20 rounds, one seed. Loss is ' +
        'counted from plain FedAvg without attackers. **With non-IID data, at most about two classes per node, the goal is missed.** ' +
        'See [hostile participants](../guides/privacy.md#limit-hostile-participants).',
      show: /lost, IID|non-IID, no attack|non-IID, SignFlipping$|non-IID, Optimal_Inner|non-IID.*maxSamples 2/,
    },
    jobs: {
      text:
        'The [recipes](../guides/recipes.md) on three nodes with different generated data, mean of three seeds. The ' +
        'peer trains the same model on all rows, in PyTorch or scikit-learn; pandas and SciPy check the tasks. Both ' +
        'models are scored on new rows from the middle node’s distribution. The recipes were tuned on seed 1. ' +
        'The one-step forecast misses the goal of 5 % narrowly, with an error 5.4 % above the peer’s.',
    },
    quantized: {
      text:
        'Distances are relative RMS differences of outputs, on 32 random inputs. A file’s quantization noise is the distance ' +
        'between LiteRT on that file and LiteRT on a float32 copy of its weights. Four nodes fine-tune the int8 models of ' +
        'MLPerf Tiny on traffic lights and spoken digits, with one seed. These tasks are new to the models, so they start near chance. ' +
        'The detectors only show that one round works: they get red lights and spectra of speech. Agreement covers all samples, and the report covers ' +
        'the held-out ones. Each row has the worse of TensorFlow Lite Micro and LiteRT, both on x64.',
    },
    'first-run': {
      text:
        '`init`, `check --strict` and `run` on [twelve public data sets](../../bench/first-run/data-sets.json), without an edit. ' +
        'Tables use the built-in model on three nodes, against the better of scikit-learn’s linear model and MLP, with default ' +
        'sizes, on the pooled rows. Both are scored on the same quarter of the rows. **There is one split, and five test sets have ' +
        'under 300 rows,** so small differences are chance. The forecast settings were revised after a first run on these data sets. ' +
        'Images and audio use the untrained models of the examples, and need the directory `TRIBUTARY_BENCH_MEDIA`.',
    },
    traffic: {
      text:
        '`init --split-by district --label speed --horizon 3 --model trees` and `simulate` forecast speeds 15 minutes ahead, from ' +
        'windows of 24 rows. The data is one week of 20 freeway detectors from METR-LA (Jagadish et al.; Li, Yu, Shahabi and Liu), as ' +
        'cut by T-GCN, and we assigned them to four districts. `TRIBUTARY_BENCH_TRAFFIC` must name a directory with `train.csv` and, ' +
        'for the last fifth of the week, `test.csv`. Both have `time`, `detector`, `speed` (mph) and `district`, with a row per ' +
        'detector every five minutes. All figures cover the same 7,560 samples of the 8,080 test rows: the first 26 rows of each ' +
        'detector have no full window three rows earlier. pandas checks this by scoring the output of `predict` on its own samples. ' +
        'The default network omits `--model`, and the second row adds `--set calendar=null`. **LightGBM’s error is lower.** It has ' +
        'default settings and the same inputs, and trains on all pooled rows, while the trees hold out the newest tenth. ' +
        '**There is one split and one seed,** and the test rows include no weekend.',
    },
    images: {
      text:
        'Fine-tuning uses 500 generated JPEGs of 500 × 375 pixels on one node, cropped to 224². It compares all CPU ' +
        'time of the training pod with PyTorch’s on one thread, without its start. The folders of 5,000 and 50,000 ' +
        'images train a small CNN at 64². Full steps at 224² are timed as in [training](#training).',
    },
    serving: {
      text:
        'CPU time of the whole server process per request, on loopback, after a warm-up. FastAPI is the smallest ' +
        'service that a user would write, without any checks. It gets eight connections, and the trees and the network ' +
        'that `init` proposes for 30 columns. KServe gets one connection, and ' +
        'runs ONNX Runtime in a Python model, with its per-request logs turned off. ResNet-18 has random weights.',
    },
    predict: {
      text:
        'Each side reads a CSV file, runs a 20-64-3 network on one thread, and writes an id, the class and three ' +
        'probabilities for each row. CPU time of the whole process, best of three runs. `tributary predict` runs from ' +
        'its sources, which start more slowly than the package.',
    },
    trees: {
      text:
        'One node: both sides have one thread and Tributary’s default settings, and count the binning but not the reading. ' +
        'Memory includes each runtime. Sites: four sites have mostly one of two classes, from 20,000 generated rows or ' +
        'scikit-learn’s breast cancer table. Tributary runs `init --model trees` and `simulate`, with masks and early ' +
        'stopping. Flower’s bagging function joins 100 rounds of XGBoost’s trees in one process, without a wire or ' +
        'an evaluation, **which favors its time**. Neither side’s bytes include keys or headers. ' +
        '`simulate` skips the cryptography of masks. Script: on four such sites, the bundled CLI runs `init` and `simulate` ' +
        'with its verdict, and evaluates every round. The script reads the files with NumPy, grows 100 trees on the pooled ' +
        'rows and on each site, and scores each model once. Both count whole processes, best of three runs.',
    },
    asynchronous: { text: 'Both strategies are Tributary’s.' },
    selection: {
      text:
        '`tributary simulate` trains a 784-32-10 network on 4,000 digits, split among 100 nodes with Dirichlet 0.5. Links ' +
        'range from 6 kB/s to 1.25 MB/s, in five profiles that each declare the middle of their range. A round merges 10 ' +
        'updates; over-provisioning asks 13. Times include evaluation. The planner was tuned on this scenario with other ' +
        'seeds. **Seeds 6 to 10 miss the first goal of 0.75:** they give 0.84 and 0.30, and all ten seeds 0.64 and 0.29.',
    },
    outages: {
      text:
        '`tributary simulate` trains a 784-32-10 network on 4,000 digits, split among ten vehicles with Dirichlet 0.5. Each ' +
        'vehicle loses its link for five minutes in every twenty, at a random time. The quorum is six, and the deadlines ' +
        'have their defaults. A step takes 0.2 s, and links have 50 kB/s. The campaign without the field has the default ' +
        '`lateUpdates: Drop`. Times include evaluation.',
    },
    privacy: {
      text:
        '`tributary simulate` trains on 4,000 digits, split evenly, for 20 rounds with every node; accuracy is on 1,000 others, ' +
        'with and without the guarantee. **One seed,** so differences of a point or two are chance. Nothing was tuned: softmax ' +
        'regression at 14 × 14 uses SGD at 0.5, and clipping has its defaults. Delta is 10⁻⁶ for `Nodes` and 10⁻⁵ for `Rows`. ' +
        'The CNN has no goal; it keeps the optimizer of its example, and has 10 rounds with `Rows`. With `Rows`, a ' +
        'step samples one batch on average, and softmax regression without the guarantee uses SGD at 0.05 with momentum 0.9.',
    },
    consortium: {
      text:
        '`init --epsilon` and `simulate` without an edit, on random parts of 300 to 3,000 rows, or of fewer for `computers` and ' +
        '`patients`. Notes give the mean and the range of five seeds for the census table, and of three for the others. Opacus ' +
        'trains the same linear model on the pooled rows, with the best of five learning rates on the test rows. It protects ' +
        'single rows, also in `patients`, where Tributary protects 4,595 people. ' +
        '**The defaults were tuned with the census table, and the sites are alike.** That table needs the directory ' +
        '`TRIBUTARY_BENCH_CENSUS`.',
    },
    idle: {
      text:
        'Resident memory, summed over processes. The chart runs an agent and a fetcher on each node; here they follow the ' +
        'hub and have no model. The proportional figure divides shared pages among all processes of the benchmark.',
    },
    pods: {
      text:
        'The chart’s pods on one edge node of a real cluster, with all their processes: first the release that the rows name, then this checkout. ' +
        'Memory is the median of rounds 10 to 20 of the digits example, while the agent gets up to five requests a second and a ' +
        'collector waits for MQTT messages. Proportional memory divides each shared page among the processes that use it. Times are ' +
        'medians of five replacements each during that campaign, in turns. On a busy node, the new agent mostly waits for CPU, of which it requests 50m.',
    },
    image: { text: 'A node’s download before it can train.' },
    reading: {
      text:
        'Files are read into float32. Long CSV numbers are parsed twice, first by the fast path for short ' +
        'ones. **NumPy reads `.npz` images about ten times as fast**, mainly because it builds no column names. ' +
        'Ratios are medians of paired runs.',
      show: /^CSV read per|against pandas|images.*float32/,
    },
    informer: { text: 'The operator’s heap.' },
    devices: {
      text:
        'The traffic example’s model predicts from each device’s last ten messages. Broker, collector and ' +
        'agent are separate processes and need idle cores.',
    },
    twins: {
      text:
        'The twin store and the API in one process, with readers over TLS on loopback. Token and access reviews are ' +
        'answered in the process. Each reader gets every change, so beyond one core readers fall behind and skip states.',
    },
    'city-page': {
      text:
        'Four nodes run on one machine, with Chromium and the embedded broker. One road alternates between free and jammed ' +
        'while the others report as usual.',
    },
    city: {
      text:
        'The [city example](../../examples/city/README.md), with its own routing and alert code. `tributary run` trains on ' +
        'three simulated days, which also served for tuning; five other days are measured. Each day has 6,600 trips of at ' +
        'least four blocks, planned ten minutes before departure and driven at each minute’s recorded speeds, which do not ' +
        'react to them. ± is the standard error of 55 hourly means, because trips of one hour meet the same jams. ' +
        '**Forecasts are not clearly better than present speeds**, which stay on the nodes. Standstills account for a third of ' +
        'the percentage saved against free flow, and two of the five days stay below 10 %. A blocked lane is found if its own ' +
        'road has an alert while it is blocked. Every other alert is false, even on a neighboring road.',
    },
    dashboard: {
      text:
        'Headless Chromium with an empty cache, and a real API server, on the same cores. The benchmark writes the ' +
        'campaigns’ statuses, each with 50 problem nodes, and their full records. The overview opens as soon as the ' +
        'command prints its address, before the records have loaded. Only the model page has an operator and a hub, ' +
        'and no agent is connected.',
    },
    fleet: {
      text:
        'One operator and hub with the chart’s memory limits, a real API server, and simulated nodes, pods ' +
        'and agents. All share two cores, so at most 300 agents connect or download at once. Times vary by 25 ' +
        '% or more. With 2,000 pods, clients logged hundreds of stalls and stream errors, but all updates ' +
        'arrived. ' +
        'Rounds with 1,000 participants reuse running pods. The idle figure includes token reviews and ' +
        'reconnections at their normal rates. The memory per agent includes garbage, and it varies as much as the times.',
    },
    sites: {
      text:
        'One operator and hub, a real API server, and one process that simulates all [sites](../guides/sites.md), on the same ' +
        'cores over loopback. Each site keeps its two streams open, verifies its orders, downloads one small model and accepts a ' +
        'campaign at once. **No site trains,** so the first round stays open; [fleet](#fleet) has the cost of rounds. A real site ' +
        'also checks the model and its data before it answers. Each number of sites gets a new center and one run. CPU use is a ' +
        'share of one core over 60 seconds, and writes exclude leases and token reviews. The time until Connected includes ' +
        'applying the Sites one by one. Memory is resident and includes garbage, because the bundled programs run without a ' +
        'limit. **Other work shared the cores,** so elapsed times vary by a factor of two or more between runs.',
    },
  },
}
