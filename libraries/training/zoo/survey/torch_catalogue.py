"""Models for make_torch.py: constructor, samples, loss, learning rate, and the class axis if it is not 1."""
import timm
import torch
import torch.nn as nn
import torchvision.models as vision
import transformers as hf

import torch_models as own
import torch_rarer as rarer
from golden import BINARY, SOFTMAX, SQUARED, measurements, tokens

COUNT = 4
sequences = lambda *shape: lambda: measurements(COUNT, *shape)
words = lambda high, *shape: lambda: tokens(high, COUNT, *shape)
image = lambda size, channels=3: sequences(channels, size, size)

OWN = {
    "text-cnn": (own.TextCNN, words(100, 12), SOFTMAX, 0.1),
    "lstm-classifier": (lambda: own.Recurrent(nn.LSTM(8, 8, 2, batch_first=True), 3, vocabulary=30), words(30, 9), SOFTMAX, 0.1),
    "gru-forecaster": (lambda: own.Recurrent(nn.GRU(4, 12, 2, batch_first=True), 2), sequences(12, 4), SQUARED, 0.1),
    "bilstm-tagger": (lambda: own.Recurrent(nn.LSTM(8, 6, bidirectional=True, batch_first=True), 5, 30, all=True), words(30, 9), SOFTMAX, 0.1, -1),
    "seq2seq": (own.Seq2Seq, sequences(10, 2), SQUARED, 0.1),
    "tcn-weight-norm": (lambda: nn.Sequential(own.TemporalBlock(3, 8, 1), own.TemporalBlock(8, 8, 2), nn.Flatten(), nn.Linear(128, 2)),
                        sequences(3, 16), SQUARED, 0.02),
    "n-beats": (own.NBeats, sequences(24), SQUARED, 0.1),
    "dlinear": (own.DLinear, sequences(24, 3), SQUARED, 0.1),
    "patchtst": (own.PatchTST, sequences(32, 3), SQUARED, 0.05),
    "u-net": (own.UNet, image(16), SOFTMAX, 0.05),
    "conv-autoencoder": (own.ConvAutoencoder, image(16, 1), SQUARED, 0.5),
    "lstm-autoencoder": (own.LSTMAutoencoder, sequences(10, 3), SQUARED, 0.2),
    "vae": (own.VariationalAutoencoder, sequences(12), SQUARED, 0.1),
    "tabnet": (own.TabNet, lambda: measurements(16, 8), SOFTMAX, 0.05),
    "ft-transformer": (own.FTTransformer, lambda: (measurements(COUNT, 5), tokens(4, COUNT, 2)), BINARY, 0.05),
    "ds-cnn-keywords": (own.keywords, lambda: measurements(COUNT, 1, 49, 10), SOFTMAX, 0.05),
    "pointnet": (own.PointNet, sequences(3, 20), SOFTMAX, 0.02),
    "siamese": (own.Siamese, lambda: (measurements(COUNT, 1, 12, 12), measurements(COUNT, 1, 12, 12)), BINARY, 0.1),
    "crnn": (own.ConvolutionalRecurrent, sequences(1, 8, 24), SOFTMAX, 0.1, -1),
    "deepfm": (own.FactorizationMachine, words(4, 3), BINARY, 0.1),
    "recommender": (own.Recommender, lambda: (tokens(20, COUNT), tokens(30, COUNT)), SQUARED, 0.1),
    "multilabel-mlp": (lambda: nn.Sequential(nn.Linear(6, 12), nn.PReLU(12), nn.LayerNorm(12), nn.Linear(12, 5)), sequences(6), BINARY, 0.1),
}
RARER = {
    "wavenet": (rarer.WaveNet, sequences(1, 16), SQUARED, 0.1),
    "cross-network": (rarer.CrossNetwork, sequences(6), BINARY, 0.05),
    "mixture-of-experts": (rarer.Experts, sequences(6), SOFTMAX, 0.1),
    "prototypes": (rarer.Prototypes, sequences(6), SOFTMAX, 0.05),
    "face-head": (rarer.FaceHead, sequences(6), SOFTMAX, 0.05),
    "attention-pooling": (rarer.AttentionPooling, sequences(7, 4), BINARY, 0.1),
    "decoder-with-queries": (rarer.Translator, sequences(9, 3), SQUARED, 0.05),
    "graph-network": (rarer.GraphNetwork, sequences(6, 3), SQUARED, 0.1),
    "super-resolution": (rarer.super_resolution, image(8, 1), SQUARED, 0.1),
    "group-normalized": (rarer.group_normalized, image(12), SOFTMAX, 0.05),
}


def of_torchvision(build, **options):
    return lambda: build(weights=None, num_classes=5, **options)


class Segmentation(nn.Module):
    def __init__(self, model):
        super().__init__()
        self.model = model

    def forward(self, x):
        return self.model(x)["out"]


TORCHVISION = {
    "mobilenet-v2": (of_torchvision(vision.mobilenet_v2, width_mult=0.35), image(64), SOFTMAX, 0.001),
    "mobilenet-v3-small": (of_torchvision(vision.mobilenet_v3_small), image(64), SOFTMAX, 0.001),
    "shufflenet-v2": (of_torchvision(vision.shufflenet_v2_x0_5), image(64), SOFTMAX, 0.001),
    "squeezenet": (of_torchvision(vision.squeezenet1_1), image(64), SOFTMAX, 0.001),
    "mnasnet": (of_torchvision(vision.mnasnet0_5), image(64), SOFTMAX, 0.001),
    "efficientnet-b0": (of_torchvision(vision.efficientnet_b0, stochastic_depth_prob=0.0), image(64), SOFTMAX, 0.001),
    "regnet": (of_torchvision(vision.regnet_y_400mf), image(64), SOFTMAX, 0.001),
    "resnet18": (of_torchvision(vision.resnet18, width_per_group=64), image(64), SOFTMAX, 0.001),
    "densenet": (lambda: vision.DenseNet(8, (2, 3, 2), 16, num_classes=5), image(64), SOFTMAX, 0.001),
    "vit": (lambda: vision.VisionTransformer(32, 8, 2, 2, 32, 64, num_classes=5), image(32), SOFTMAX, 0.05),
    "swin": (lambda: vision.SwinTransformer([4, 4], 16, [2, 2], [2, 4], [4, 4], stochastic_depth_prob=0.0, num_classes=5), image(32), SOFTMAX, 0.05),
    "convnext": (lambda: vision.ConvNeXt([vision.convnext.CNBlockConfig(16, 32, 2), vision.convnext.CNBlockConfig(32, None, 2)], num_classes=5),
                 image(32), SOFTMAX, 0.05),
    "lraspp": (lambda: Segmentation(vision.segmentation.lraspp_mobilenet_v3_large(weights=None, weights_backbone=None, num_classes=3)),
               image(64), SOFTMAX, 0.001),
}


def of_timm(name, **options):
    return lambda: timm.create_model(name, num_classes=5, **options)


TIMM = {
    name: (of_timm(name, **options), image(size), SOFTMAX, 0.001)
    for name, size, options in [
        ("mobilenetv4_conv_small_050", 64, {}), ("ghostnet_050", 64, {}), ("lcnet_050", 64, {}), ("tinynet_e", 64, {}),
        ("repghostnet_050", 64, {}), ("mobileone_s0", 64, {}), ("edgenext_xx_small", 64, {}), ("mobilevit_xxs", 64, {}),
        ("efficientvit_b0", 64, {}), ("repvgg_a0", 64, {}),
        ("resmlp_12_224", 32, {"img_size": 32}),
        ("deit_tiny_patch16_224", 32, {"img_size": 32, "patch_size": 8, "embed_dim": 24, "depth": 2}),
    ]
}


class Text(nn.Module):
    def __init__(self, model):
        super().__init__()
        self.model = model

    def forward(self, tokens, mask):
        return self.model(tokens, attention_mask=mask).logits


class Picture(nn.Module):
    def __init__(self, model):
        super().__init__()
        self.model = model

    def forward(self, x):
        return self.model(x).logits


def sentences():
    mask = torch.ones(COUNT, 10, dtype=torch.int64)
    mask[0, 6:], mask[1, 8:] = 0, 0
    # Avoid token 0: PyTorch does not train the padding embedding, and ONNX files do not record that.
    return 1 + tokens(49, COUNT, 10), mask.numpy()


quiet = {"attn_implementation": "eager", "num_labels": 3, "vocab_size": 50, "max_position_embeddings": 16}
bert = {**quiet, "hidden_size": 16, "num_hidden_layers": 2, "num_attention_heads": 2, "intermediate_size": 32}
text = lambda kind, config: (lambda: Text(kind(config)), sentences, SOFTMAX, 0.05)
TRANSFORMERS = {
    "distilbert": text(hf.DistilBertForSequenceClassification, hf.DistilBertConfig(dim=16, n_layers=2, n_heads=2, hidden_dim=32, **quiet)),
    "bert": text(hf.BertForSequenceClassification, hf.BertConfig(**bert)),
    "bert-sdpa": text(hf.BertForSequenceClassification, hf.BertConfig(**{**bert, "attn_implementation": "sdpa"})),
    "albert": text(hf.AlbertForSequenceClassification, hf.AlbertConfig(embedding_size=8, **bert)),
    "electra": text(hf.ElectraForSequenceClassification, hf.ElectraConfig(embedding_size=8, **bert)),
    "mobilebert": text(hf.MobileBertForSequenceClassification, hf.MobileBertConfig(
        **bert, embedding_size=8, intra_bottleneck_size=16, true_hidden_size=16)),
    "squeezebert": text(hf.SqueezeBertForSequenceClassification, hf.SqueezeBertConfig(**{**bert, "embedding_size": 16})),
    "distilbert-tagger": (lambda: Text(hf.DistilBertForTokenClassification(hf.DistilBertConfig(dim=16, n_layers=2, n_heads=2, hidden_dim=32, **quiet))),
                          sentences, SOFTMAX, 0.05, -1),
    "segformer": (lambda: Picture(hf.SegformerForSemanticSegmentation(hf.SegformerConfig(
        hidden_sizes=[8, 8, 16, 16], depths=[1, 1, 1, 1], num_attention_heads=[1, 1, 2, 2], decoder_hidden_size=16, num_labels=3,
        drop_path_rate=0.0))), image(32), SOFTMAX, 0.05),
}
CATALOGUE = {**OWN, **RARER, **TORCHVISION, **TIMM, **TRANSFORMERS}


def exporters(name):
    """Deep models use only one exporter, because the dynamo exporter takes a minute for each."""
    if name in OWN or name in RARER:
        return ["dynamo=False", "dynamo=True", "dynamo=False alone", "dynamo=True alone"]
    return ["dynamo=False", "dynamo=True"] if name in ("squeezenet", "vit", "distilbert", "bert-sdpa", "segformer") else ["dynamo=False"]
