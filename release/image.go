package main

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
)

const (
	// imageUser owns the data. Images without a system commonly use this number.
	imageUser = 65532

	ociType = "application/vnd.oci.image."
)

var imageFormat = format{ending: "image.oci.tar", systems: []string{"linux"}, writeAll: writeImage}

// imageSettings say how a container runs. A test holds the Dockerfile against them.
type imageSettings struct {
	User         string
	Env          []string
	Entrypoint   []string
	Cmd          []string
	Volumes      map[string]struct{}
	ExposedPorts map[string]struct{}
	StopSignal   string
	Healthcheck  healthCheck       // Docker's; the OCI reserves the name for it
	Labels       map[string]string `json:",omitempty"`
}

type healthCheck struct {
	Test                           []string
	Interval, Timeout, StartPeriod time.Duration
}

var containerSettings = imageSettings{
	User:         fmt.Sprintf("%d:%[1]d", imageUser),
	Env:          []string{"PATH=/", "DEMES_DATA=/data"},
	Entrypoint:   []string{"/demes"},
	Cmd:          []string{"serve"},
	Volumes:      map[string]struct{}{"/data": {}},
	ExposedPorts: map[string]struct{}{"4001/udp": {}, "4001/tcp": {}},
	StopSignal:   "SIGTERM",
	Healthcheck:  healthCheck{[]string{"CMD", "/demes", "status"}, 30 * time.Second, 10 * time.Second, 20 * time.Second},
}

// A document is a JSON object. Its keys are written in order, so its bytes are always the same.
type document = map[string]any

// A descriptor points to a blob of an image.
type descriptor struct {
	MediaType   string            `json:"mediaType"`
	Digest      string            `json:"digest"`
	Size        int               `json:"size"`
	Platform    map[string]string `json:"platform,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

func (d descriptor) path() string { return "blobs/" + strings.Replace(d.Digest, ":", "/", 1) }

func digest(data []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(data)) }

// A dockerImage is an entry of manifest.json, which Docker reads unless it keeps its images in containerd.
type dockerImage struct {
	Config   string
	RepoTags []string
	Layers   []string
}

// A layout collects the files of an OCI image layout, as the image specification 1.1 describes it.
type layout struct{ files []file }

func (l *layout) addBlob(kind string, data []byte) descriptor {
	d := descriptor{MediaType: ociType + kind, Digest: digest(data), Size: len(data)}
	l.files = append(l.files, file{d.path(), 0o644, data})
	return d
}

func (l *layout) addJSON(name string, value any) {
	l.files = append(l.files, file{name, 0o644, marshal(value)})
}

// writeImage writes one image for all processors, without a container engine.
func writeImage(_ context.Context, r *release, programs []*program, path string) error {
	var l layout
	var manifests []descriptor
	var forDocker []dockerImage
	name := r.imageName() + ":" + r.version
	for _, p := range programs {
		manifest, docker, err := l.addProgram(p)
		if err != nil {
			return err
		}
		// With manifest.json, a name stands for one processor: the plain one for the commonest.
		docker.RepoTags = []string{name + "-" + p.arch}
		if p.arch == "amd64" || len(programs) == 1 {
			docker.RepoTags = []string{name}
		}
		manifests, forDocker = append(manifests, manifest), append(forDocker, docker)
	}
	image := l.addBlob("index.v1+json", marshal(indexOf(manifests...)))
	image.Annotations = map[string]string{"org.opencontainers.image.ref.name": name, "io.containerd.image.name": name}
	l.addJSON("index.json", indexOf(image))
	l.addJSON("manifest.json", forDocker)
	l.addJSON("oci-layout", document{"imageLayoutVersion": "1.0.0"})
	return writeArchive(path, writeLayout, l.files, r.time)
}

func indexOf(manifests ...descriptor) document {
	return document{"schemaVersion": 2, "mediaType": ociType + "index.v1+json", "manifests": manifests}
}

// addProgram adds the image for one processor.
func (l *layout) addProgram(p *program) (descriptor, dockerImage, error) {
	plain, packed, err := p.imageLayer()
	if err != nil {
		return descriptor{}, dockerImage{}, err
	}
	settings := containerSettings
	settings.Labels = map[string]string{
		"org.opencontainers.image.title": "DeMes", "org.opencontainers.image.source": p.homePage(),
		"org.opencontainers.image.documentation": p.homePage() + "/blob/main/docs/server.md",
		"org.opencontainers.image.version":       p.fullVersion, "org.opencontainers.image.revision": p.commit,
	}
	layer := l.addBlob("layer.v1.tar+gzip", packed)
	config := l.addBlob("config.v1+json", marshal(document{
		"created": p.time, "os": p.os, "architecture": p.arch, "config": settings,
		"rootfs":  document{"type": "layers", "diff_ids": []string{digest(plain)}},
		"history": []document{{"created": p.time, "created_by": "go run ./release"}},
	}))
	manifest := l.addBlob("manifest.v1+json", marshal(document{
		"schemaVersion": 2, "mediaType": ociType + "manifest.v1+json", "config": config, "layers": []descriptor{layer},
	}))
	manifest.Platform = map[string]string{"os": p.os, "architecture": p.arch}
	return manifest, dockerImage{Config: config.path(), Layers: []string{layer.path()}}, nil
}

// imageLayer returns all files of the image as a tar archive, and the same compressed.
func (p *program) imageLayer() (plain, packed []byte, err error) {
	binary, err := os.ReadFile(p.binary)
	if err != nil {
		return nil, nil, err
	}
	site, err := p.sharedSiteFiles()
	if err != nil {
		return nil, nil, err
	}
	files := append([]file{{"demes", 0o755, binary}, {"LICENSES.txt", 0o644, p.licences}}, below("usr/share/", site)...)
	var layer, small bytes.Buffer
	data := tar.Header{Typeflag: tar.TypeDir, Name: "data/", Mode: 0o755, Uid: imageUser, Gid: imageUser} // a new volume gets this owner
	folders := []tar.Header{data}
	for _, dir := range foldersOf(files) {
		folders = append(folders, tar.Header{Typeflag: tar.TypeDir, Name: dir + "/", Mode: 0o755})
	}
	if err := writePlainTar(&layer, folders, files, p.time); err != nil {
		return nil, nil, err
	}
	packer, err := gzip.NewWriterLevel(&small, compression)
	if err != nil {
		return nil, nil, err
	}
	_, err = packer.Write(layer.Bytes())
	err = errors.Join(err, packer.Close())
	return layer.Bytes(), small.Bytes(), err
}

func writeLayout(w io.Writer, files []file, modified time.Time) error {
	folders := []tar.Header{{Typeflag: tar.TypeDir, Name: "blobs/", Mode: 0o755}, {Typeflag: tar.TypeDir, Name: "blobs/sha256/", Mode: 0o755}}
	return writePlainTar(w, folders, files, modified)
}

// writePlainTar writes a tar archive without compression.
func writePlainTar(w io.Writer, folders []tar.Header, files []file, modified time.Time) error {
	archive := tar.NewWriter(w)
	for _, folder := range folders {
		folder.ModTime = modified
		if err := archive.WriteHeader(&folder); err != nil {
			return err
		}
	}
	for _, f := range files {
		if err := archive.WriteHeader(&tar.Header{Name: f.name, Mode: int64(f.mode), Size: int64(len(f.data)), ModTime: modified}); err != nil {
			return err
		}
		if _, err := archive.Write(f.data); err != nil {
			return err
		}
	}
	return archive.Close()
}

func marshal(value any) []byte {
	raw, err := json.Marshal(value)
	if err != nil {
		panic("a part of the image has no JSON form: " + err.Error())
	}
	return raw
}
