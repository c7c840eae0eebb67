package mailbox

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestEachFieldOfTheStateHasOneOwner(t *testing.T) {
	paths, _ := filepath.Glob("*.go") // the pattern is valid
	sources := map[string]any{}
	for _, path := range paths {
		if !strings.HasSuffix(path, "_test.go") {
			sources[path] = nil // the parser reads the file
		}
	}
	for _, fault := range ownershipFaults(t, sources) {
		t.Error(fault)
	}
}

func TestFaultsOfOwnershipAreNoticed(t *testing.T) {
	const sound = `package p
		type Mailbox struct { upper *upper; lower *lower }
		type upper struct { stored record; seen map[int]bool }
		type record struct { N int }
		type lower struct { upper *upper }
		func (u *upper) set() { u.stored.N, u.seen = 1, nil }
		func (l *lower) get() int { l.upper.set(); return l.upper.stored.N }
	`
	for added, want := range map[string]string{
		``: "",
		`func (l *lower) f() { l.upper.stored.N++ }`:            "record.N is assigned by lower, upper",
		`func (l *lower) f() { k := &l.upper.stored; k.N = 0 }`: "record.N is assigned by lower, upper",
		`func (l *lower) f() { l.upper.stored = record{} }`:     "record.N is assigned by lower, upper",
		`func (l *lower) f() *int { return &l.upper.stored.N }`: "record.N is assigned by lower, upper",
		`func (l *lower) f() { l.upper.seen[1] = true }`:        "upper.seen is assigned by lower, upper",
		`func (m *Mailbox) f() { delete(m.upper.seen, 1) }`:     "upper.seen is assigned by Mailbox, upper",
		`func f(l *lower) { l.upper = nil }`:                    "lower.upper is assigned by func f",
		`func (u *upper) f(*lower) {}`:                          "upper refers to lower, which is below it",
		`func (l *lower) f(*Mailbox) {}`:                        "lower refers to Mailbox, which is below it",
	} {
		got := strings.Join(ownershipFaults(t, map[string]any{"p.go": sound + added}), "; ")
		if got != want {
			t.Errorf("%s: found %q, want %q", added, got, want)
		}
	}
}

// ownershipFaults lists the violations of the invariants of Mailbox in a package's sources. The state is all structs
// of the package that Mailbox reaches through fields, and the parts are those that it points to.
func ownershipFaults(t *testing.T, sources map[string]any) []string {
	files, pkg, info := typeCheck(t, sources)
	o := &ownership{pkg: pkg, info: info, names: map[*types.Var]string{}, writers: map[*types.Var][]string{}}
	root := pkg.Scope().Lookup("Mailbox").Type()
	o.addState(root)
	for field := range root.Underlying().(*types.Struct).Fields() {
		if pointer, is := field.Type().(*types.Pointer); is && o.isLocal(pointer.Elem()) {
			o.parts = append(o.parts, pointer.Elem())
		}
	}
	o.parts = append(o.parts, root)
	for _, file := range files {
		for _, declaration := range file.Decls {
			o.inspect(declaration)
		}
	}
	return o.faults()
}

// ownership collects who assigns the fields of the state, and which parts refer to later ones.
type ownership struct {
	pkg  *types.Package
	info *types.Info

	names map[*types.Var]string // the fields of the state, as "type.field"
	parts []types.Type          // from the top down

	writers    map[*types.Var][]string
	overwrites []overwrite
	backward   []string
}

// overwrite is the assignment of a whole value.
type overwrite struct {
	of types.Type
	by string
}

func (o *ownership) isLocal(t types.Type) bool {
	named, is := t.(*types.Named)
	return is && named.Obj().Pkg() == o.pkg
}

func (o *ownership) nameOf(t types.Type) string {
	return types.TypeString(t, types.RelativeTo(o.pkg))
}

// addState adds the fields that a type reaches to the state.
func (o *ownership) addState(t types.Type) {
	switch shape := t.Underlying().(type) {
	case interface{ Elem() types.Type }:
		o.addState(shape.Elem())
	case *types.Struct:
		for field := range shape.Fields() {
			if field.Pkg() == o.pkg && o.names[field] == "" {
				o.names[field] = o.nameOf(t) + "." + field.Name()
				o.addState(field.Type())
			}
		}
	}
}

func (o *ownership) inspect(declaration ast.Decl) {
	switch d := declaration.(type) {
	case *ast.FuncDecl:
		receiver := o.info.Defs[d.Name].(*types.Func).Signature().Recv()
		if receiver == nil {
			o.recordWrites(d, "func "+d.Name.Name)
			return
		}
		owner := receiver.Type()
		if pointer, is := owner.(*types.Pointer); is {
			owner = pointer.Elem()
		}
		o.recordWrites(d, o.nameOf(owner))
		o.recordReferences(d, owner)
	case *ast.GenDecl:
		o.recordWrites(d, "func literal")
		for _, spec := range d.Specs {
			if spec, is := spec.(*ast.TypeSpec); is {
				o.recordReferences(spec, o.info.Defs[spec.Name].Type())
			}
		}
	}
}

// recordReferences records where the code of a type names a later part, or Mailbox.
func (o *ownership) recordReferences(code ast.Node, owner types.Type) {
	at := slices.Index(o.parts, owner)
	below := o.parts[at+1:]
	if at < 0 {
		below = o.parts[len(o.parts)-1:]
	}
	for n := range ast.Preorder(code) {
		name, _ := n.(*ast.Ident)
		if used, is := o.info.Uses[name].(*types.TypeName); is && slices.Contains(below, used.Type()) {
			o.backward = append(o.backward, fmt.Sprintf("%s refers to %s, which is below it", o.nameOf(owner), used.Name()))
		}
	}
}

// recordWrites records what some code assigns or deletes from. Taking the address of a number counts too.
func (o *ownership) recordWrites(code ast.Node, by string) {
	for n := range ast.Preorder(code) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				o.recordWrite(target, by)
			}
		case *ast.IncDecStmt:
			o.recordWrite(n.X, by)
		case *ast.CallExpr:
			if slices.Contains([]string{"delete", "clear", "copy", "maps.Copy", "maps.DeleteFunc"}, types.ExprString(n.Fun)) {
				o.recordWrite(n.Args[0], by)
			}
		case *ast.UnaryExpr:
			if _, isBasic := o.info.TypeOf(n.X).Underlying().(*types.Basic); isBasic && n.Op == token.AND {
				o.recordWrite(n.X, by)
			}
		}
	}
}

// recordWrite records a write to the last field of the state that an expression selects.
func (o *ownership) recordWrite(target ast.Expr, by string) {
	if _, isVariable := target.(*ast.Ident); !isVariable {
		o.overwrites = append(o.overwrites, overwrite{o.info.TypeOf(target), by})
	}
	for {
		switch e := ast.Unparen(target).(type) {
		case *ast.IndexExpr:
			target = e.X
		case *ast.StarExpr:
			target = e.X
		case *ast.SelectorExpr:
			if field, _ := o.info.Uses[e.Sel].(*types.Var); o.names[field] != "" {
				o.writers[field] = append(o.writers[field], by)
				return
			}
			target = e.X
		default:
			return
		}
	}
}

// spread counts the assignment of a whole value for those of its fields that are also assigned singly. The others
// are parts of an immutable value.
func (o *ownership) spread(of types.Type, by string) {
	switch shape := of.Underlying().(type) {
	case *types.Array:
		o.spread(shape.Elem(), by)
	case *types.Struct:
		for field := range shape.Fields() {
			if o.writers[field] != nil {
				o.writers[field] = append(o.writers[field], by)
			}
			o.spread(field.Type(), by)
		}
	}
}

func (o *ownership) faults() []string {
	for _, whole := range o.overwrites {
		o.spread(whole.of, whole.by)
	}
	faults := o.backward
	for field, writers := range o.writers {
		writers = slices.Compact(slices.Sorted(slices.Values(writers)))
		if len(writers) > 1 || strings.HasPrefix(writers[0], "func ") {
			faults = append(faults, o.names[field]+" is assigned by "+strings.Join(writers, ", "))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(faults)))
}

// typeCheck parses and checks a package, which may import what this one does.
func typeCheck(t *testing.T, sources map[string]any) (files []*ast.File, pkg *types.Package, info *types.Info) {
	t.Helper()
	positions := token.NewFileSet()
	for _, path := range slices.Sorted(maps.Keys(sources)) {
		file, err := parser.ParseFile(positions, path, sources[path], parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	var compiled map[string]string
	open := func(path string) (io.ReadCloser, error) {
		if compiled == nil {
			compiled = compiledImports(t)
		}
		return os.Open(compiled[path])
	}
	info = &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Importer: importer.ForCompiler(positions, "gc", open)}
	pkg, err := config.Check("mailbox", positions, files, info)
	if err != nil {
		t.Fatal(err)
	}
	return files, pkg, info
}

// compiledImports returns the export data file of each package that this one depends on.
func compiledImports(t *testing.T) map[string]string {
	t.Helper()
	out, err := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}").Output()
	if err != nil {
		t.Fatalf("list the imports: %v", err)
	}
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		files[path] = file
	}
	return files
}
