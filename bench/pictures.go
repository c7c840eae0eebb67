package main

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/png"
	"math/rand/v2"

	"github.com/demes-chat/demes"
)

// scanWidth and scanHeight make 30 megapixels, close to the largest PNG that a node decodes.
const scanWidth, scanHeight = 6320, 4740

// scan returns a PNG with enough rows of noise to be too large for a letter.
func (b *bench) scan() []byte {
	const noisyRows = 100
	pixels := image.NewNRGBA(image.Rect(0, 0, scanWidth, scanHeight))
	_, _ = rand.NewChaCha8([32]byte{}).Read(pixels.Pix[:noisyRows*pixels.Stride]) // it never fails
	var out bytes.Buffer
	b.must(png.Encode(&out, pixels))
	return out.Bytes()
}

// largePictures measures a node that makes the previews and the reduced copies of three PNGs in a row.
func largePictures(b *bench) string {
	g := b.live(1)
	if !withMailbox {
		b.openMailbox(g)
	}
	sender, scan := g.Nodes[0], b.scan()
	spent := g.ProcessorTime()
	for range 3 {
		stored, err := sender.API().Upload(context.Background(), demes.NewFile{Name: "scan.png", Original: true}, int64(len(scan)), bytes.NewReader(scan))
		b.must(err)
		if stored.Width != scanWidth {
			b.Fatalf("the node did not decode the picture")
		}
	}
	spent = g.ProcessorTime() - spent
	return fmt.Sprintf("at most %.0f MB, and %.1f s of processor time", b.record("MB", b.memoryMB(sender.PID(), "VmHWM:")), spent.Seconds())
}
