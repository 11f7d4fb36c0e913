"""Small models with less common layers than those in torch_models.py."""
import torch
import torch.nn as nn
import torch.nn.functional as F


class WaveNet(nn.Module):
    """van den Oord et al., 2016: gated, dilated convolutions with skip connections."""

    def __init__(self):
        super().__init__()
        self.first, self.last = nn.Conv1d(1, 8, 1), nn.Conv1d(8, 1, 1)
        self.gates = nn.ModuleList(nn.Conv1d(8, 16, 2, dilation=d) for d in (1, 2, 4))

    def forward(self, x):
        x, total = self.first(x), 0
        for gate in self.gates:
            value, opening = gate(F.pad(x, (gate.dilation[0], 0))).chunk(2, 1)
            y = torch.tanh(value) * torch.sigmoid(opening)
            x, total = x + y, total + y
        return self.last(F.relu(total))


class CrossNetwork(nn.Module):
    """Wang et al., 2021 (DCN v2)."""

    def __init__(self):
        super().__init__()
        self.layers, self.head = nn.ModuleList(nn.Linear(6, 6) for _ in range(2)), nn.Linear(6, 1)

    def forward(self, x):
        h = x
        for layer in self.layers:
            h = x * layer(h) + h
        return self.head(h)


class Experts(nn.Module):
    """Mixture of experts (Jacobs et al., 1991). Outputs log-probabilities."""

    def __init__(self):
        super().__init__()
        self.experts, self.gate = nn.ModuleList(nn.Sequential(nn.Linear(6, 8), nn.SiLU(), nn.Linear(8, 3)) for _ in range(3)), nn.Linear(6, 3)

    def forward(self, x):
        parts = torch.stack([expert(x) for expert in self.experts], 1)
        return F.log_softmax((parts * F.softmax(self.gate(x), 1).unsqueeze(2)).sum(1), 1)


class Prototypes(nn.Module):
    """Snell et al., 2017: classifies by distance to class prototypes."""

    def __init__(self):
        super().__init__()
        self.embed, self.points = nn.Linear(6, 4), nn.Parameter(torch.randn(3, 4))

    def forward(self, x):
        return -((self.embed(x).unsqueeze(1) - self.points) ** 2).sum(2)


class FaceHead(nn.Module):
    """Scaled cosine similarity between the embedding and the class vectors, as in CosFace."""

    def __init__(self):
        super().__init__()
        self.embed, self.classes = nn.Sequential(nn.Linear(6, 8), nn.ReLU(), nn.Linear(8, 4)), nn.Parameter(torch.randn(5, 4))

    def forward(self, x):
        return 8 * F.linear(F.normalize(self.embed(x)), F.normalize(self.classes))


class AttentionPooling(nn.Module):
    """Attention pooling over a bag (Ilse et al., 2018), plus its mean, deviation and largest values."""

    def __init__(self):
        super().__init__()
        self.score, self.head = nn.Sequential(nn.Linear(4, 8), nn.Tanh(), nn.Linear(8, 1)), nn.Linear(16, 1)

    def forward(self, x):
        weight = F.softmax(self.score(x), 1)
        return self.head(torch.cat([(x * weight).sum(1), x.mean(1), x.std(1), x.topk(2, 1)[0].mean(1)], 1))


class Translator(nn.Module):
    """A decoder with learned queries that attends to an encoded sequence, as in DETR."""

    def __init__(self):
        super().__init__()
        self.embed, self.queries, self.head = nn.Linear(3, 8), nn.Parameter(torch.randn(1, 4, 8)), nn.Linear(8, 2)
        self.decoder = nn.TransformerDecoderLayer(8, 2, 16, 0.0, batch_first=True)

    def forward(self, x):
        return self.head(self.decoder(self.queries.expand(x.shape[0], -1, -1), self.embed(x)))


class GraphNetwork(nn.Module):
    """Kipf and Welling, 2017, on a fixed sensor graph."""

    def __init__(self):
        super().__init__()
        links = torch.eye(6) + torch.diag(torch.ones(5), 1) + torch.diag(torch.ones(5), -1)
        self.register_buffer("links", links / links.sum(1, keepdim=True))
        self.one, self.two = nn.Linear(3, 8), nn.Linear(8, 1)

    def forward(self, x):
        return self.two(self.links @ F.relu(self.one(self.links @ x))).squeeze(2)


def super_resolution():
    """Shi et al., 2016 (ESPCN)."""
    return nn.Sequential(nn.Conv2d(1, 8, 3, padding=1), nn.Tanh(), nn.Conv2d(8, 4, 3, padding=1), nn.PixelShuffle(2))


def group_normalized():
    return nn.Sequential(nn.Conv2d(3, 8, 3, padding="same", padding_mode="reflect"), nn.GroupNorm(2, 8), nn.GELU(), nn.AvgPool2d(2), nn.Conv2d(8, 8, 3),
                         nn.InstanceNorm2d(8, affine=True), nn.Softplus(), nn.AdaptiveMaxPool2d(1), nn.Flatten(), nn.Linear(8, 3))
