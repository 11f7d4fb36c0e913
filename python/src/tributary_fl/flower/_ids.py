"""The IDs that the stand-ins for Flower's server and nodes share."""

RUN_ID = 1
SERVER_NODE_ID = 1
