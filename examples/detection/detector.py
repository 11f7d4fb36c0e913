"""torchvision's SSD with an SSDlite head, on a backbone that is small enough for a ConfigMap."""

import torch
from torch import Tensor, nn
from torchvision.models.detection.anchor_utils import DefaultBoxGenerator
from torchvision.models.detection.image_list import ImageList
from torchvision.models.detection.ssd import SSD
from torchvision.models.detection.ssdlite import SSDLiteHead
from torchvision.ops import Conv2dNormActivation, box_iou

CLASSES = ["car", "pedestrian"]
HEIGHT, WIDTH = 96, 128
CANDIDATES, DETECTIONS = 60, 10
MAX_OVERLAP = 0.4
MIN_SCORE = 0.5


def normalize(channels: int) -> nn.Module:
    """With BatchNorm, each node would train on the statistics of its own lighting, and be served their average."""
    return nn.GroupNorm(4, channels)


def block(inputs: int, outputs: int, stride: int = 1) -> nn.Module:
    return Conv2dNormActivation(inputs, outputs, stride=stride, norm_layer=normalize)


class Backbone(nn.Module):
    """Returns features at strides of 8 and 16 pixels."""

    channels = [32, 48]

    def __init__(self) -> None:
        super().__init__()
        self.fine = nn.Sequential(block(3, 8, stride=2), block(8, 16, stride=2), block(16, 32, stride=2), block(32, 32))
        self.coarse = nn.Sequential(block(32, 48, stride=2), block(48, 48))

    def forward(self, images: Tensor) -> dict[str, Tensor]:
        fine = self.fine(images)
        return {"fine": fine, "coarse": self.coarse(fine)}


class Detector(nn.Module):
    """Images have values from 0 to 1. Boxes are left, top, right and bottom, as fractions of the image."""

    def __init__(self) -> None:
        super().__init__()
        anchors = DefaultBoxGenerator([[2.5], [2.5]], scales=[0.14, 0.25, 0.4])
        # SSD's class 0 is the background.
        classes = 1 + len(CLASSES)
        head = SSDLiteHead(Backbone.channels, anchors.num_anchors_per_location(), classes, normalize)
        self.ssd = SSD(Backbone(), anchors, (WIDTH, HEIGHT), classes, head=head)
        grids = [torch.empty(1, 1, HEIGHT // stride, WIDTH // stride) for stride in (8, 16)]
        [boxes] = anchors(ImageList(torch.empty(1, 3, HEIGHT, WIDTH), [(HEIGHT, WIDTH)]), grids)
        self.register_buffer("anchors", boxes / torch.tensor([WIDTH, HEIGHT] * 2), persistent=False)

    def predict_anchors(self, image: Tensor) -> dict[str, Tensor]:
        return self.ssd.head(list(self.ssd.backbone(image).values()))

    def loss(self, image: Tensor, targets: list[dict[str, Tensor]]) -> Tensor:
        """Each target has the `boxes` of one image, and their `labels` as indices of CLASSES."""
        nothing = torch.full((len(self.anchors),), -1)
        matches = [
            self.ssd.proposal_matcher(box_iou(each["boxes"], self.anchors)) if len(each["boxes"]) > 0 else nothing
            for each in targets
        ]
        shifted = [{"boxes": each["boxes"], "labels": each["labels"] + 1} for each in targets]
        losses = self.ssd.compute_loss(shifted, self.predict_anchors(image), [self.anchors] * len(targets), matches)
        return losses["bbox_regression"] + losses["classification"]

    def forward(self, image: Tensor) -> dict[str, Tensor]:
        """Returns the best DETECTIONS boxes of each image, and how many of them reach MIN_SCORE.

        SSD's own forward loops over the images and returns lists of any length. Agents serve tensors with the batch
        first, from a graph without loops.
        """
        outputs = self.predict_anchors(image)
        scores, labels = outputs["cls_logits"].softmax(-1)[..., 1:].max(-1)
        boxes = self.decode(outputs["bbox_regression"])
        boxes, scores, labels = select_best(boxes, scores, labels, CANDIDATES)
        boxes, scores, labels = select_best(boxes, scores * is_unsuppressed(boxes, labels), labels, DETECTIONS)
        # `count` is the first output, because actuators and twins read only that one.
        count = (scores >= MIN_SCORE).float().sum(-1, keepdim=True)
        return {"count": count, "boxes": boxes, "scores": scores, "labels": labels}

    def decode(self, offsets: Tensor) -> Tensor:
        offsets = offsets / torch.tensor(self.ssd.box_coder.weights)
        size = self.anchors[:, 2:] - self.anchors[:, :2]
        center = self.anchors[:, :2] + size * (0.5 + offsets[..., :2])
        half = 0.5 * size * offsets[..., 2:].exp()
        return torch.cat([center - half, center + half], -1).clamp(0, 1)


def select_best(boxes: Tensor, scores: Tensor, labels: Tensor, count: int) -> tuple[Tensor, Tensor, Tensor]:
    scores, order = scores.topk(count)
    return boxes.gather(1, order[..., None].expand(-1, -1, 4)), scores, labels.gather(1, order)


def is_unsuppressed(boxes: Tensor, labels: Tensor) -> Tensor:
    """Non-maximum suppression as one matrix: 0 for a box that overlaps an earlier box of its class, otherwise 1."""
    start, end = boxes[..., :2], boxes[..., 2:]
    common = (end[:, :, None].minimum(end[:, None]) - start[:, :, None].maximum(start[:, None])).clamp(min=0).prod(-1)
    area = (end - start).prod(-1)
    overlaps = common > MAX_OVERLAP * (area[:, :, None] + area[:, None] - common)
    return 1 - (overlaps & (labels[:, :, None] == labels[:, None])).float().triu(1).amax(1)
