package surface

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
)

// unpromised are the folders whose packages are not for other modules.
var unpromised = []string{"internal", "bench"}

// GoAPI describes the exported names of the public packages of the module in dir.
func GoAPI(dir string) (Facts, error) {
	public, err := publicPackages(dir)
	if err != nil {
		return nil, err
	}
	out, err := goTool(dir, append([]string{"list", "-export", "-deps", "-f", "{{.ImportPath}}\t{{.Export}}"}, public...)...)
	if err != nil {
		return nil, err
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), "\t")
		exports[path] = file
	}
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	facts := Facts{}
	for _, path := range public {
		p, err := compiled.Import(path)
		if err != nil {
			return nil, fmt.Errorf("read package %s: %w", path, err)
		}
		facts.addPackage(p)
	}
	return facts, nil
}

func publicPackages(dir string) (paths []string, err error) {
	const format = "{{if and .GoFiles (ne .Name `main`)}}{{.ImportPath}}\t{{.Dir}}\n{{end}}"
	out, err := goTool(dir, "list", "-find", "-f", format, "./...")
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(out)) {
		path, folder, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if slices.ContainsFunc(strings.Split(path, "/"), func(part string) bool { return slices.Contains(unpromised, part) }) {
			continue
		}
		// go test repeats a cached result until something changes that the test itself has read.
		if _, err := os.ReadDir(folder); err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return paths, nil
}

func (f Facts) addPackage(p *types.Package) {
	f["package "+p.Path()] = p.Name()
	for _, short := range p.Scope().Names() {
		name := p.Name() + "." + short
		if !token.IsExported(short) {
			continue
		}
		switch object := p.Scope().Lookup(short).(type) {
		case *types.Const:
			f[name] = "const " + typeText(object.Type()) + " = " + object.Val().ExactString()
		case *types.Var:
			f[name] = "var " + typeText(object.Type())
		case *types.Func:
			f[name] = typeText(object.Type())
		case *types.TypeName:
			f.addType(name, types.Unalias(object.Type()))
		}
	}
}

func (f Facts) addType(name string, t types.Type) {
	kind := "type"
	if named, is := t.(*types.Named); is {
		kind += typeParameters(named.TypeParams())
	}
	if fields, is := t.Underlying().(*types.Struct); is {
		f[name] = kind + " struct"
		f.addFields(name, t, fields)
	} else {
		f[name] = kind + " " + typeText(t.Underlying()) // of an interface all: a new method breaks who implements it
	}
	if types.Comparable(t) {
		f[name+" with =="] = "comparable"
	}
	for receiver, t := range map[string]types.Type{name: t, "(*" + name + ")": types.NewPointer(t)} {
		for method := range types.NewMethodSet(t).Methods() {
			if method.Obj().Exported() {
				f[receiver+"."+method.Obj().Name()] = typeText(method.Type())
			}
		}
	}
}

// addFields adds the fields of t that are in a struct, which is t's own or an embedded one.
func (f Facts) addFields(name string, t types.Type, fields *types.Struct) {
	kind := "field "
	if fields != t.Underlying() {
		kind = "promoted field " // no key of a literal
	}
	for i := range fields.NumFields() {
		field := fields.Field(i)
		if found, _, _ := types.LookupFieldOrMethod(t, true, field.Pkg(), field.Name()); found != field {
			continue // hidden by another one
		}
		if field.Exported() {
			f[name+"."+field.Name()] = kind + typeText(field.Type()) + jsonName(fields.Tag(i))
		}
		inner := field.Type()
		if pointer, is := inner.(*types.Pointer); is {
			inner = pointer.Elem()
		}
		embedded, isStruct := inner.Underlying().(*types.Struct)
		isCycle := embedded == fields || embedded == t.Underlying()
		if isStruct && field.Embedded() && !isCycle {
			f.addFields(name, t, embedded)
		}
	}
}

func jsonName(tag string) string {
	if name, there := reflect.StructTag(tag).Lookup("json"); there {
		return " json:" + name
	}
	return ""
}

// typeText writes a type without the names of parameters, which no program depends on.
func typeText(t types.Type) string {
	signature, is := t.(*types.Signature)
	if !is {
		return types.TypeString(resolved(t), (*types.Package).Name)
	}
	list := func(tuple *types.Tuple) (texts []string) {
		for v := range tuple.Variables() {
			texts = append(texts, typeText(v.Type()))
		}
		return texts
	}
	in, out := list(signature.Params()), list(signature.Results())
	if signature.Variadic() {
		in[len(in)-1] = "..." + strings.TrimPrefix(in[len(in)-1], "[]")
	}
	text := "func" + typeParameters(signature.TypeParams()) + "(" + strings.Join(in, ", ") + ")"
	if len(out) > 0 {
		text += " (" + strings.Join(out, ", ") + ")"
	}
	return text
}

// resolved follows an alias, unless it is one of Go's own: what those stand for changes with Go's releases.
func resolved(t types.Type) types.Type {
	alias, is := t.(*types.Alias)
	if !is || alias.Obj().Pkg() == nil || !strings.Contains(alias.Obj().Pkg().Path(), ".") {
		return t
	}
	return resolved(alias.Rhs())
}

func typeParameters(list *types.TypeParamList) string {
	var texts []string
	for p := range list.TypeParams() {
		texts = append(texts, p.String()+" "+typeText(p.Constraint()))
	}
	if texts == nil {
		return ""
	}
	return "[" + strings.Join(texts, ", ") + "]"
}
