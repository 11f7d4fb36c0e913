/*
 * Content of docs/reference/performance.md: a description of each benchmark and the rows to show. These are the rows that best
 * compare Tributary with the other system, including missed goals.
 */
import type { Page } from '#build/report/page.ts'

export const PERFORMANCE: Page = {
  title: 'Performance',
  command: 'make bench',
  folder: 'bench',
  intro:
    'Tributary beside other systems on one machine. `6×` means six times better than the system beside it. Missed goals stay in the ' +
    'tables. [performance.json](performance.json) has all rows, with the figures of both sides.',
  parts: {
    training: {
      text:
        'Steps of training on the processor: one thread by processor time, two by the clock. Most of a step of the 2NN is matrix products, ' +
        'which take both sides as long. Threads cannot divide batches of models with BatchNormalization, such as ResNet and MobileNet. ' +
        'They share single operators then, and keep 1.4 to 1.6 processors busy where PyTorch keeps 2. With batches of 10, both ' +
        'threads of the CNN are busy for only a part of a step, too. On the long LSTM PyTorch needs about as much processor time, or less.',
      headlines: {
        '2nn, SGD, batch 10, 1 thread against PyTorch eager': ['2NN, batches of 10', 'PyTorch'],
        'cnn, SGD, batch 10, 1 thread against PyTorch eager': ['McMahan’s CNN, batches of 10', 'PyTorch'],
        'resnet, SGD, batch 50, 1 thread against PyTorch eager': ['ResNet-style, batches of 50', 'PyTorch'],
        'lstm-96, SGD, batch 10, 1 thread against PyTorch eager': [
          'LSTM over 96 steps, batches of 10',
          'PyTorch',
        ],
        'transformer, SGD, batch 10, 1 thread against PyTorch eager': [
          'transformer, batches of 10',
          'PyTorch',
        ],
        'cnn, SGD, batch 10, 2 threads against PyTorch eager': ['McMahan’s CNN, two threads', 'PyTorch'],
        'resnet, SGD, batch 50, 2 threads against PyTorch eager': ['ResNet-style, two threads', 'PyTorch'],
        'mobilenet, SGD, batch 50, 2 threads against PyTorch eager': [
          'MobileNet-style, two threads',
          'PyTorch',
        ],
        'cnn, Adam, batch 10, 2 threads against PyTorch eager': [
          'McMahan’s CNN with Adam, two threads',
          'PyTorch',
        ],
        "peak memory, cnn, SGD, batch 50, PyTorch's by ours": ['memory, McMahan’s CNN', 'PyTorch'],
      },
    },
    adapters: {
      text:
        'MiniLM learns four topics of short texts from Debian’s fortunes, by LoRA of rank 8 on queries and values: step by step beside ' +
        'PyTorch’s PEFT, and in campaigns of two devices beside one that trains the whole model.',
    },
    gpu: {
      text: 'Training on a GPU beside PyTorch eager on CUDA, by the clock. A driver in software is not measured.',
    },
    aggregation: {
      text:
        'Merging, by processor time. Memory is the limit: a plain sum in C is little faster than FedAvg. Krum compares in float64, ' +
        'so that rounding decides nothing. On the way from the socket, TLS in Node.js and a digest of each update cost more than merging.',
      headlines: {
        'FedAvg of 25 × 40 MB, in memory, against Flower FedAvg.aggregate_fit (in place)': [
          'FedAvg, 25 updates of 40 MB',
          'Flower',
        ],
        'FedAvg of 25 × 40 MB, from spooled files, the peer in memory, against Flower FedAvg.aggregate_fit (in place)':
          ['the same from files', 'Flower, in memory'],
        'median of 50 × 10 MB against ByzFL': ['median, 50 updates of 10 MB', 'ByzFL'],
        'trimmed mean of 50 × 10 MB against ByzFL': ['trimmed mean', 'ByzFL'],
        'Krum of 50 × 10 MB against Flower': ['Krum', 'Flower'],
        'peak memory of FedAvg, 200 × 40 MB, against Flower, whole processes': [
          'memory, 200 updates of 40 MB',
          'Flower',
        ],
        'wire to merged model against Python gRPC and Flower, both with TLS': [
          'from the socket to the merged model',
          'Python gRPC and Flower',
        ],
        'upload of 40 MB at 50 ms round trip against Python gRPC': [
          'speed of an upload, 50 ms round trip',
          'Python gRPC',
        ],
      },
    },
    round: {
      text: 'A round in which nobody trains: two nodes, 10 MB. What remains is mostly TLS and digests.',
      headlines: {
        'empty round, 2 clients, 10 MB, wall clock, against Flower': ['time', 'Flower'],
        'empty round, 2 clients, 10 MB, processor time of all processes, against Flower': [
          'processor time',
          'Flower',
        ],
      },
    },
    bytes: {
      text: 'Bytes of real updates and versions, at the same error or a smaller one.',
      headlines: {
        'bytes of an upload at equal or lower error, Int8 against NVFlare blockwise8, CNN, round 6': [
          'upload, `Int8`',
          'NVFlare, blockwise8',
        ],
        'bytes of an upload at equal or lower error, Int4 against NVFlare normfloat4, CNN, round 6': [
          'upload, `Int4`',
          'NVFlare, normfloat4',
        ],
        'bytes of a download, lossless and bit-exact, against zstd -19 with the old version as dictionary, CNN, round 6':
          ['download, lossless difference', 'zstd -19, old version as dictionary'],
      },
    },
    accuracy: {
      text: 'Accuracy on handwritten digits, with the same split and seeds on both sides.',
      headlines: {
        'accuracy after 100 rounds minus Flower with PyTorch, 2NN non-IID': [
          'accuracy after 100 rounds, ours minus theirs',
          'Flower with PyTorch',
        ],
        'rounds to 93.0 % against Flower with PyTorch, CNN IID': [
          'rounds to 93 %, ours over theirs',
          'Flower with PyTorch',
        ],
      },
    },
    asynchronous: {
      text: 'A simulated fleet of 100 nodes, some of them slow.',
      headlines: {
        'simulated time to 80 %, FedBuff against synchronous FedAvg, 100 clients with stragglers': [
          'time to an accuracy of 80 %, FedBuff',
          'our synchronous FedAvg',
        ],
      },
    },
    idle: {
      text: 'Memory of edge processes that wait. Node.js takes about half of it.',
      headlines: {
        'memory of a waiting training pod, against a Flower SuperNode with its SuperExec': [
          'training pod',
          'Flower SuperNode',
        ],
        'memory of an idle agent, against a Flower SuperNode with its SuperExec': [
          'agent',
          'Flower SuperNode',
        ],
      },
    },
    image: {
      text: 'What a node downloads before it can train.',
      headlines: {
        'edge-agent image, compressed, as a share of the packages of a PyTorch client': [
          'image, as a share of theirs',
          'packages of a PyTorch client',
        ],
      },
    },
    reading: {
      text:
        'Files into float32, by processor time. In CSV, numbers with many digits are read twice, first as if they were short. Most of ' +
        'the time for images goes into the names of their columns, which NumPy does not need. Growth is measured in a new process, ' +
        'so it includes the warm-up; performance.json has it for every format.',
      headlines: {
        'processor time of pandas for the same file, two decimals': ['numbers with two decimals', 'pandas'],
        'processor time of polars for the same file, two decimals': ['numbers with two decimals', 'polars'],
        'processor time of pandas for the same file, all digits of a float64': [
          'numbers with all digits',
          'pandas',
        ],
        'processor time for eight images of 224 × 224 × 3 from .npz, float32': [
          'eight images from `.npz`',
          '',
        ],
        'processor time at ten times the rows, CSV': ['time at ten times the rows, CSV', ''],
        'processor time at ten times the columns, CSV': ['time at ten times the columns, CSV', ''],
      },
    },
    informer: {
      text: 'The operator’s memory for 10,000 nodes.',
      headlines: {
        'heap of the node cache at 10000 nodes, against whole objects': [
          'cache of nodes',
          'whole Kubernetes objects',
        ],
      },
    },
    devices: {
      text:
        'A node that tells devices what the model of the traffic example says of their last ten messages: broker, collector and agent are ' +
        'processes of their own. It needs free processors. The collector’s memory is resident: Node.js alone holds 57 MB, and the ' +
        'thread that writes rows has a heap of its own.',
    },
    fleet: {
      text:
        'No other system stands beside these: they are limits within which one operator and one hub carry 10,000 nodes. Both run with the ' +
        'memory that the chart gives them, beside a real API server. Nodes, training pods and agents are light, but speak as real ones do; all share ' +
        'the two processors, so at most 300 agents connect or fetch at a time. Where 1,000 are asked, these are the nodes of the ' +
        'campaign’s profile, and their pods run. Times differ by a quarter and more from run to run.',
    },
  },
}
