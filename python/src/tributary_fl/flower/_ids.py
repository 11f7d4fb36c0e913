"""Fixed IDs for our replacements of Flower's server and nodes, which must agree on them."""

RUN_ID = 1
SERVER_NODE_ID = 1
