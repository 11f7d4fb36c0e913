"""Small versions of commonly hand-written models."""
import torch
import torch.nn as nn
import torch.nn.functional as F


class TextCNN(nn.Module):
    """Kim, 2014."""

    def __init__(self):
        super().__init__()
        self.table = nn.Embedding(100, 16)
        self.convs = nn.ModuleList(nn.Conv2d(1, 8, (k, 16)) for k in (3, 4, 5))
        self.head = nn.Linear(24, 4)

    def forward(self, x):
        e = self.table(x).unsqueeze(1)
        parts = [F.relu(conv(e)).squeeze(3) for conv in self.convs]
        return self.head(torch.cat([F.max_pool1d(part, part.shape[2]).squeeze(2) for part in parts], 1))


class Recurrent(nn.Module):
    """@param step the time steps passed to the head; all steps for a tagger"""

    def __init__(self, layer, outputs, vocabulary=None, all=False):
        super().__init__()
        self.table = nn.Embedding(vocabulary, layer.input_size) if vocabulary else nn.Identity()
        self.layer, self.all = layer, all
        self.head = nn.Linear(layer.hidden_size * (2 if layer.bidirectional else 1), outputs)

    def forward(self, x):
        y, _ = self.layer(self.table(x))
        return self.head(y if self.all else y[:, -1])


class Seq2Seq(nn.Module):
    """Encoder-decoder in which the decoder is fed its own forecasts."""

    def __init__(self):
        super().__init__()
        self.encoder, self.decoder, self.head = nn.GRU(2, 8, batch_first=True), nn.GRUCell(1, 8), nn.Linear(8, 1)

    def forward(self, x):
        _, state = self.encoder(x)
        state, value, forecast = state[0], x[:, -1, :1], []
        for _ in range(4):
            state = self.decoder(value, state)
            value = self.head(state)
            forecast.append(value)
        return torch.cat(forecast, 1)


class TemporalBlock(nn.Module):
    """Bai et al., 2018, with weight normalization."""

    def __init__(self, inputs, outputs, dilation):
        super().__init__()
        norm = torch.nn.utils.parametrizations.weight_norm
        self.pad = 2 * dilation
        self.one = norm(nn.Conv1d(inputs, outputs, 3, padding=self.pad, dilation=dilation))
        self.two = norm(nn.Conv1d(outputs, outputs, 3, padding=self.pad, dilation=dilation))
        self.down = nn.Conv1d(inputs, outputs, 1) if inputs != outputs else nn.Identity()

    def forward(self, x):
        y = F.relu(self.one(x)[..., : -self.pad])
        return F.relu(F.relu(self.two(y)[..., : -self.pad]) + self.down(x))


class NBeats(nn.Module):
    """Oreshkin et al., 2020: each block subtracts its backcast from the input."""

    def __init__(self, past=24, future=6):
        super().__init__()
        block = lambda: nn.Sequential(nn.Linear(past, 16), nn.ReLU(), nn.Linear(16, 16), nn.ReLU(), nn.Linear(16, past + future))
        self.past, self.blocks = past, nn.ModuleList(block() for _ in range(3))

    def forward(self, x):
        forecast = 0
        for block in self.blocks:
            backcast, part = torch.split(block(x), [self.past, 6], 1)
            x, forecast = x - backcast, forecast + part
        return forecast


class DLinear(nn.Module):
    """Zeng et al., 2023: decomposition into a moving average and a residual."""

    def __init__(self):
        super().__init__()
        self.trend, self.rest = nn.Linear(24, 6), nn.Linear(24, 6)

    def forward(self, x):
        padded = torch.cat([x[:, :1].repeat(1, 2, 1), x, x[:, -1:].repeat(1, 2, 1)], 1).transpose(1, 2)
        trend = F.avg_pool1d(padded, 5, 1)
        return (self.trend(trend) + self.rest(x.transpose(1, 2) - trend)).transpose(1, 2)


class PatchTST(nn.Module):
    """Nie et al., 2023: per-channel patches as tokens, with reversible instance normalization."""

    def __init__(self):
        super().__init__()
        self.embed, self.positions = nn.Linear(8, 16), nn.Parameter(torch.randn(1, 7, 16) * 0.02)
        self.encoder = nn.TransformerEncoder(nn.TransformerEncoderLayer(16, 2, 32, 0.0, "gelu", batch_first=True), 2)
        self.head = nn.Linear(7 * 16, 4)

    def forward(self, x):
        mean, deviation = x.mean(1, keepdim=True), torch.sqrt(x.var(1, keepdim=True, unbiased=False) + 1e-5)
        patches = ((x - mean) / deviation).transpose(1, 2).unfold(2, 8, 4)
        tokens = (self.embed(patches) + self.positions).flatten(0, 1)
        forecast = self.head(self.encoder(tokens).flatten(1)).unflatten(0, (-1, x.shape[2])).transpose(1, 2)
        return forecast * deviation + mean


class UNet(nn.Module):
    """Ronneberger et al., 2015, with a class for each pixel."""

    def __init__(self, inputs=3, classes=4):
        super().__init__()
        conv = lambda i, o: [nn.Conv2d(i, o, 3, padding=1, bias=False), nn.BatchNorm2d(o), nn.ReLU()]
        block = lambda i, o: nn.Sequential(*conv(i, o), *conv(o, o))
        self.one, self.two, self.three = block(inputs, 8), block(8, 16), block(16, 32)
        self.up2, self.back2 = nn.ConvTranspose2d(32, 16, 2, stride=2), block(32, 16)
        self.up1, self.back1 = nn.ConvTranspose2d(16, 8, 2, stride=2), block(16, 8)
        self.last = nn.Conv2d(8, classes, 1)

    def forward(self, x):
        one = self.one(x)
        two = self.two(F.max_pool2d(one, 2))
        back = self.back2(torch.cat([two, self.up2(self.three(F.max_pool2d(two, 2)))], 1))
        return self.last(self.back1(torch.cat([one, self.up1(back)], 1)))


class ConvAutoencoder(nn.Module):
    def __init__(self):
        super().__init__()
        self.encoder = nn.Sequential(nn.Conv2d(1, 8, 3, 2, 1), nn.ReLU(), nn.Conv2d(8, 4, 3, 2, 1), nn.ReLU())
        self.decoder = nn.Sequential(nn.ConvTranspose2d(4, 8, 3, 2, 1, 1), nn.ReLU(), nn.ConvTranspose2d(8, 1, 3, 2, 1, 1), nn.Sigmoid())

    def forward(self, x):
        return self.decoder(self.encoder(x))


class LSTMAutoencoder(nn.Module):
    """Detects anomalies in a time series by reconstruction error."""

    def __init__(self):
        super().__init__()
        self.encoder, self.decoder, self.head = nn.LSTM(3, 8, batch_first=True), nn.LSTM(8, 8, batch_first=True), nn.Linear(8, 3)

    def forward(self, x):
        _, (state, _) = self.encoder(x)
        return self.head(self.decoder(state[-1].unsqueeze(1).repeat(1, x.shape[1], 1))[0])


class VariationalAutoencoder(nn.Module):
    """The sampling noise is 0 here, so that frameworks can be compared."""

    def __init__(self):
        super().__init__()
        self.encoder, self.mean, self.deviation = nn.Linear(12, 8), nn.Linear(8, 2), nn.Linear(8, 2)
        self.decoder = nn.Sequential(nn.Linear(2, 8), nn.ReLU(), nn.Linear(8, 12))
        nn.init.zeros_(self.deviation.weight)
        nn.init.constant_(self.deviation.bias, -200.0)

    def forward(self, x):
        h = F.relu(self.encoder(x))
        mean = self.mean(h)
        return self.decoder(mean + torch.randn_like(mean) * torch.exp(0.5 * self.deviation(h)))


def sparsemax(z):
    """Martins and Astudillo, 2016, as in pytorch-tabnet."""
    z = z - z.max(1, keepdim=True)[0]
    ordered, _ = torch.sort(z, 1, descending=True)
    ranks = torch.arange(1, z.shape[1] + 1, device=z.device, dtype=z.dtype)
    total = ordered.cumsum(1) - 1
    support = (ranks * ordered > total).sum(1, keepdim=True)
    return torch.clamp(z - total.gather(1, support - 1) / support.to(z.dtype), min=0)


class TabNet(nn.Module):
    """Arik and Pfister, 2021, without ghost batch normalization."""

    def __init__(self, features=8, width=8, steps=3):
        super().__init__()
        glu = lambda i: nn.Sequential(nn.Linear(i, 4 * width, bias=False), nn.BatchNorm1d(4 * width), nn.GLU(1))
        self.norm, self.first = nn.BatchNorm1d(features), glu(features)
        self.transformers = nn.ModuleList(glu(features) for _ in range(steps))
        self.attention = nn.ModuleList(nn.Sequential(nn.Linear(width, features, bias=False), nn.BatchNorm1d(features)) for _ in range(steps))
        self.width, self.head = width, nn.Linear(width, 3)

    def forward(self, x):
        x = self.norm(x)
        prior, attended, total = torch.ones_like(x), self.first(x)[:, self.width :], 0
        for transformer, attention in zip(self.transformers, self.attention):
            mask = sparsemax(attention(attended) * prior)
            prior = prior * (1.3 - mask)
            decision, attended = transformer(mask * x).split(self.width, 1)
            total = total + F.relu(decision)
        return self.head(total)


class FTTransformer(nn.Module):
    """Gorishniy et al., 2021: one token per numeric or categorical feature, plus a class token."""

    def __init__(self):
        super().__init__()
        self.weight, self.bias = nn.Parameter(torch.randn(5, 16) * 0.3), nn.Parameter(torch.randn(5, 16) * 0.3)
        self.tables = nn.ModuleList(nn.Embedding(size, 16) for size in (7, 4))
        self.token = nn.Parameter(torch.randn(1, 1, 16) * 0.3)
        layer = nn.TransformerEncoderLayer(16, 2, 32, 0.0, "gelu", batch_first=True, norm_first=True)
        self.encoder, self.head = nn.TransformerEncoder(layer, 2, enable_nested_tensor=False), nn.Linear(16, 1)

    def forward(self, x, categories):
        parts = [x.unsqueeze(2) * self.weight + self.bias, *(t(categories[:, i]).unsqueeze(1) for i, t in enumerate(self.tables))]
        return self.head(self.encoder(torch.cat([self.token.expand(x.shape[0], -1, -1), *parts], 1))[:, 0])


def keywords():
    """DS-CNN (Zhang et al., 2017) over MFCC features."""
    separable = lambda: [nn.Conv2d(16, 16, 3, padding=1, groups=16, bias=False), nn.BatchNorm2d(16), nn.ReLU(),
                         nn.Conv2d(16, 16, 1, bias=False), nn.BatchNorm2d(16), nn.ReLU()]
    return nn.Sequential(nn.Conv2d(1, 16, (10, 4), (2, 2), (5, 1), bias=False), nn.BatchNorm2d(16), nn.ReLU(), *separable(), *separable(),
                         nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(16, 12))


class PointNet(nn.Module):
    """Qi et al., 2017, with its learned transformation of the points."""

    def __init__(self):
        super().__init__()
        block = lambda i, o: [nn.Conv1d(i, o, 1), nn.BatchNorm1d(o), nn.ReLU()]
        self.turn, self.turned = nn.Sequential(*block(3, 8), *block(8, 16)), nn.Linear(16, 9)
        self.points, self.head = nn.Sequential(*block(3, 16), *block(16, 32)), nn.Linear(32, 5)

    def forward(self, x):
        turn = self.turned(self.turn(x).max(2)[0]).view(-1, 3, 3) + torch.eye(3, device=x.device, dtype=x.dtype)
        return self.head(self.points(torch.bmm(x.transpose(1, 2), turn).transpose(1, 2)).max(2)[0])


class Siamese(nn.Module):
    """Koch et al., 2015: predicts whether two images show the same object."""

    def __init__(self):
        super().__init__()
        self.twin = nn.Sequential(nn.Conv2d(1, 4, 3), nn.ReLU(), nn.MaxPool2d(2), nn.Flatten(), nn.Linear(100, 8), nn.Sigmoid())
        self.head = nn.Linear(8, 1)

    def forward(self, a, b):
        return self.head(torch.abs(self.twin(a) - self.twin(b)))


class ConvolutionalRecurrent(nn.Module):
    """Shi et al., 2015 (CRNN): text recognition with one class per image column."""

    def __init__(self):
        super().__init__()
        self.convs = nn.Sequential(nn.Conv2d(1, 8, 3, 1, 1), nn.ReLU(), nn.MaxPool2d(2), nn.Conv2d(8, 8, 3, 1, 1), nn.ReLU(), nn.MaxPool2d((4, 1)))
        self.lstm, self.head = nn.LSTM(8, 8, bidirectional=True, batch_first=True), nn.Linear(16, 11)

    def forward(self, x):
        return self.head(self.lstm(self.convs(x).squeeze(2).transpose(1, 2))[0])


class FactorizationMachine(nn.Module):
    """DeepFM (Guo et al., 2017): click-through rate prediction."""

    def __init__(self, sizes=(9, 5, 4)):
        super().__init__()
        self.register_buffer("offsets", torch.tensor([0, *torch.tensor(sizes).cumsum(0)[:-1]]))
        self.linear, self.table, self.bias = nn.Embedding(sum(sizes), 1), nn.Embedding(sum(sizes), 4), nn.Parameter(torch.zeros(1))
        self.deep = nn.Sequential(nn.Linear(4 * len(sizes), 8), nn.ReLU(), nn.Linear(8, 1))

    def forward(self, x):
        e = self.table(x + self.offsets)
        pairs = 0.5 * (e.sum(1) ** 2 - (e**2).sum(1)).sum(1, keepdim=True)
        return self.linear(x + self.offsets).sum(1) + self.bias + pairs + self.deep(e.flatten(1))


class Recommender(nn.Module):
    """Matrix factorization: the dot product of user and item embeddings (Koren et al., 2009)."""

    def __init__(self):
        super().__init__()
        self.people, self.films = nn.Embedding(20, 6), nn.Embedding(30, 6)
        self.person, self.film = nn.Embedding(20, 1), nn.Embedding(30, 1)

    def forward(self, person, film):
        return (self.people(person) * self.films(film)).sum(-1) + self.person(person).squeeze(-1) + self.film(film).squeeze(-1)
