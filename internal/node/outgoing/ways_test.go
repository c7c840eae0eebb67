package outgoing

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/demes-chat/demes/internal/wire"
)

// TestEveryFieldThatCanCarryAPictureIsGuarded fails for a new field of bytes in a message. Before you list it, pass
// its bytes through Examine or geotag.CleanPicture, or encode them anew.
func TestEveryFieldThatCanCarryAPictureIsGuarded(t *testing.T) {
	const noPicture = "ids, keys, numbers or text"
	guards := map[string]string{
		"File.id":              "names the content, which has passed Examine",
		"File.reduced_id":      "names a copy that thumbnail.Make has encoded anew",
		"File.preview":         "geotag.CleanPicture, or encoded anew by package thumbnail",
		"LinkPreview.picture":  "geotag.CleanPicture in linkpreviews.With",
		"BoardChange.picture":  "encoded anew by picture.Make",
		"Portrait.picture":     "encoded anew by picture.Make",
		"AppPart.payload":      "an update of a mini app, which is not examined",
		"Anew.chat":            noPicture,
		"Anew.without":         noPicture,
		"AppNotice.account":    noPicture,
		"DeviceCert.account":   noPicture,
		"DeviceCert.device":    noPicture,
		"DeviceCert.signature": noPicture,
		"Mailbox.secret":       noPicture,
		"File.key_hash":        noPicture,
		"File.key":             noPicture,
		"File.waveform":        noPicture,
		"EventRef.device":      noPicture,
		"Name.accounts":        noPicture,

		"BoardChange.link_secret": noPicture,
		"BoardChange.steady_host": noPicture,
	}
	found := map[string]bool{}
	bytesFields((&wire.MessageContent{}).ProtoReflect().Descriptor(), map[protoreflect.FullName]bool{}, found)
	if got, want := slices.Sorted(maps.Keys(found)), slices.Sorted(maps.Keys(guards)); !slices.Equal(got, want) {
		t.Errorf("a message has the fields of bytes\n%q, and guarded are\n%q", got, want)
	}
}

func bytesFields(message protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool, found map[string]bool) {
	if seen[message.FullName()] {
		return
	}
	seen[message.FullName()] = true
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		if field.Kind() == protoreflect.BytesKind {
			found[string(message.Name())+"."+string(field.Name())] = true
		}
		if field.Message() != nil {
			bytesFields(field.Message(), seen, found)
		}
	}
}

// TestAFileGetsIntoAMessageInOneWay lists who may take each step. Send a new kind of file with Node.SendFile or Node.Upload.
func TestAFileGetsIntoAMessageInOneWay(t *testing.T) {
	allowed := map[string][]string{
		"wire.File":           {"storeBytes"},
		".Blobs.Add":          {"storeBytes", "storeReduced"},
		"thumbnail.Make":      {"inspectFile"},
		".storeReduced":       {"inspectFile"},
		".inspectFile":        {"storeFile"},
		".storeBytes":         {"storeFile", "withoutPlace"},
		".withoutPlace":       {"storeFile"},
		".Outbox().SendFiles": {"sendStored"},
		"set Original":        {"Send", "add", "file", "proof"}, // Send for --original, and file for remove_place=false. The others set a field of exports
	}
	users := map[string][]string{}
	eachUse(t, func(function, used string) {
		for step := range allowed {
			if strings.HasSuffix(used, step) && !slices.Contains(users[step], function) {
				users[step] = append(users[step], function)
			}
		}
	})
	for step, want := range allowed {
		if got := slices.Sorted(slices.Values(users[step])); !slices.Equal(got, want) {
			t.Errorf("%s is used by %q, want only %q", step, got, want)
		}
	}
}

// eachUse reports what each function of the product calls, the types of its composite literals, and where it
// sets a field named Original.
func eachUse(t *testing.T, use func(function, used string)) {
	err := filepath.WalkDir(filepath.Join("..", ".."), func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (strings.HasSuffix(path, "test") || entry.Name() == "testdata" || entry.Name() == "vectors"):
			return filepath.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".pb.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		function := ""
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				function = node.Name.Name
			case *ast.CallExpr:
				use(function, types.ExprString(node.Fun))
			case *ast.KeyValueExpr:
				if types.ExprString(node.Key) == "Original" {
					use(function, "set Original")
				}
			case *ast.AssignStmt:
				if strings.HasSuffix(types.ExprString(node.Lhs[0]), ".Original") {
					use(function, "set Original")
				}
			case *ast.CompositeLit:
				if node.Type != nil {
					use(function, types.ExprString(node.Type))
				}
			}
			return true
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
