package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/demes-chat/demes/internal/webapp/static"
)

// sampleImage writes an image whose programs consist of their processor's name.
// imageName is that of a release without a home, which the manual and compose.yaml use.
const imageName = "ghcr.io/demes-chat/demes"

func TestThePublisherNamesTheHomeAndTheImage(t *testing.T) {
	opts, err := parseOptions([]string{"-home", "https://github.com/Some-One/chat.git"}, io.Discard)
	r := release{home: opts.home}
	if err != nil || r.homePage() != "https://github.com/Some-One/chat" || r.imageName() != "ghcr.io/some-one/chat" {
		t.Errorf("the home is %s and the image %s: %v", r.homePage(), r.imageName(), err)
	}
	for _, bad := range []string{"github.com/a/b", "https://github.com/a", "https://github.com/a/b -X c=d"} {
		_, err := parseOptions([]string{"-home", bad}, io.Discard)
		wantError(t, bad, err, "must be like")
	}
}

func sampleImage(t *testing.T, processors ...string) []byte {
	r, dir := &release{source: source{version: "1.2.3", fullVersion: "1.2.3", time: undated}}, t.TempDir()
	r.site = func() (static.Files, error) { return static.Files{"index.html": []byte("page")}, nil }
	var programs []*program
	for _, arch := range processors {
		p := &program{release: r, target: target{"linux", arch}, binary: filepath.Join(dir, arch), licences: []byte("licences")}
		if err := os.WriteFile(p.binary, []byte(arch), 0o600); err != nil {
			t.Fatal(err)
		}
		programs = append(programs, p)
	}
	path := filepath.Join(dir, "image")
	if err := writeImage(t.Context(), r, programs, path); err != nil {
		t.Fatal(err)
	}
	return contentOf(t, path)
}

func contentOf(t *testing.T, path string) []byte {
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// unpacked is a tar archive, by the names of its entries.
type unpacked map[string]struct {
	*tar.Header
	data []byte
}

func unpackLayout(t *testing.T, raw []byte) unpacked {
	all := unpacked{}
	for archive := tar.NewReader(bytes.NewReader(raw)); ; {
		head, err := archive.Next()
		if err == io.EOF {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		entry := all[head.Name]
		entry.Header = head
		if entry.data, err = io.ReadAll(archive); err != nil {
			t.Fatal(err)
		}
		all[head.Name] = entry
	}
}

func decodeAs[T any](t *testing.T, raw []byte) (value T) {
	if err := json.Unmarshal(raw, &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func (u unpacked) blob(t *testing.T, d descriptor) []byte {
	data := u[d.path()].data
	if digest(data) != d.Digest || len(data) != d.Size {
		t.Fatalf("the blob is not what %+v says", d)
	}
	return data
}

func TestImageLeadsToTheProgramOfEachProcessor(t *testing.T) {
	raw := sampleImage(t, "amd64", "arm64")
	if !bytes.Equal(raw, sampleImage(t, "amd64", "arm64")) {
		t.Error("two images of the same programs differ")
	}
	type index struct{ Manifests []descriptor }
	layout := unpackLayout(t, raw)
	top := decodeAs[index](t, layout["index.json"].data).Manifests
	if len(top) != 1 || top[0].Annotations["org.opencontainers.image.ref.name"] != imageName+":1.2.3" {
		t.Fatalf("index.json has %+v", top)
	}
	images := decodeAs[index](t, layout.blob(t, top[0])).Manifests
	forDocker := decodeAs[[]dockerImage](t, layout["manifest.json"].data)
	for i, want := range []struct{ arch, tag string }{{"amd64", "1.2.3"}, {"arm64", "1.2.3-arm64"}} {
		manifest := decodeAs[struct {
			Config descriptor
			Layers []descriptor
		}](t, layout.blob(t, images[i]))
		config := decodeAs[struct {
			Architecture string
			RootFS       struct {
				IDs []string `json:"diff_ids"`
			}
		}](t, layout.blob(t, manifest.Config))
		reader, err := gzip.NewReader(bytes.NewReader(layout.blob(t, manifest.Layers[0])))
		if err != nil {
			t.Fatal(err)
		}
		layer, err := io.ReadAll(reader)
		if err != nil || !slices.Equal(config.RootFS.IDs, []string{digest(layer)}) {
			t.Fatalf("%s: the layer is not %v: %v", want.arch, config.RootFS.IDs, err)
		}
		files := unpackLayout(t, layer)
		if program := string(files["demes"].data); program != want.arch || config.Architecture != want.arch || images[i].Platform["architecture"] != want.arch {
			t.Errorf("%s: program %s, configuration %s, platform %v", want.arch, program, config.Architecture, images[i].Platform)
		}
		if files["data/"].Uid != imageUser || files["demes"].Uid != 0 || string(files["LICENSES.txt"].data) != "licences" {
			t.Errorf("%s: the files are %v", want.arch, files)
		}
		if string(files["usr/share/demes/site/index.html"].data) != "page" || files["usr/share/"].Mode != 0o755 {
			t.Errorf("%s: the browser app is missing", want.arch)
		}
		if d := forDocker[i]; d.Config != manifest.Config.path() || d.Layers[0] != manifest.Layers[0].path() || d.RepoTags[0] != imageName+":"+want.tag {
			t.Errorf("%s: manifest.json has %+v", want.arch, d)
		}
	}
}

func TestDockerfileHasTheSettingsOfTheImage(t *testing.T) {
	s, health := containerSettings, containerSettings.Healthcheck
	list := func(words []string) string { return strings.ReplaceAll(string(marshal(words)), ",", ", ") }
	names := func(set map[string]struct{}) string { return strings.Join(slices.Sorted(maps.Keys(set)), " ") }
	want := []string{
		"COPY --from=build /demes " + s.Entrypoint[0],
		"COPY --from=build --chown=" + s.User + " /data " + names(s.Volumes),
		"COPY --from=build /site /usr/share/" + sharedSite,
		"USER " + s.User,
		"ENV " + strings.Join(s.Env, " "),
		"VOLUME " + names(s.Volumes),
		"EXPOSE " + names(s.ExposedPorts),
		"STOPSIGNAL " + s.StopSignal,
		fmt.Sprintf("HEALTHCHECK --interval=%v --timeout=%v --start-period=%v CMD %s", health.Interval, health.Timeout, health.StartPeriod, list(health.Test[1:])),
		"ENTRYPOINT " + list(s.Entrypoint),
		"CMD " + list(append(slices.Clone(s.Cmd), "--member")), // as in the releases before there was an image
	}
	if _, last, _ := strings.Cut(string(contentOf(t, "../Dockerfile")), "FROM scratch\n"); last != strings.Join(want, "\n")+"\n" {
		t.Errorf("the Dockerfile ends with\n%s\nwant\n%s", last, strings.Join(want, "\n"))
	}
}

func TestComposeFileFitsTheImage(t *testing.T) {
	text := string(contentOf(t, "../deploy/compose.yaml"))
	// The names of the project and its volumes are where existing keepers have their data.
	if !strings.Contains(text, "\nname: demes\n") {
		t.Error("the project is not called demes")
	}
	for name, port := range map[string]string{"one": "4001", "two": "4002"} {
		service := regexp.MustCompile(`(?m)^  ` + name + `:\n(    .*\n)+`).FindString(text)
		for _, want := range []string{
			"image: " + imageName + "\n",
			"command: [" + containerSettings.Cmd[0] + ", --keeper, ",
			`--p2p-port, "` + port + `"`,
			fmt.Sprintf(`ports: ["%[1]s:%[1]s/udp", "%[1]s:%[1]s/tcp"]`, port),
			fmt.Sprintf(`volumes: ["%s:%s"]`, name, slices.Collect(maps.Keys(containerSettings.Volumes))[0]),
		} {
			if !strings.Contains(service, want) {
				t.Errorf("the service %s lacks %s", name, want)
			}
		}
	}
}
