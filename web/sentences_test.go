package web

import (
	"cmp"
	"errors"
	"go/ast"
	"go/build"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// This file finds the sentences that a program can put into certain fields. It follows
// strings backwards through variables, parameters, results, +, fmt.Sprintf and Wordsf.

// Marks for what is only known at run time.
const (
	anyText     = "\x00"
	anyNumber   = "\x01"
	valueText   = "\x02" // a value of Wordsf, which the page gets beside the sentence's code
	valueNumber = "\x03"
)

// program is the source of some packages of one module.
type program struct {
	module, root string
	files        *token.FileSet
	info         *types.Info
	packages     map[string]*types.Package
	assigned     map[types.Object][]ast.Expr // what is ever given to a variable, parameter, result or field
	forwarded    map[types.Object][]types.Object
	literals     map[types.Object]*ast.FuncLit // functions that are held by a variable
	syntax       []*ast.File

	data   []string // what holds values and no words: "function.parameter", or "function" for its result
	values map[types.Object][]string
	found  map[string]bool
	inline map[string]bool // the found sentences in which a value is part of the string, so that they have no code
}

// readProgram reads a package of the module at root, and those of the module that it imports.
func readProgram(module, root, main string, data []string) (*program, error) {
	p := &program{
		module: module, root: root, data: data, files: token.NewFileSet(), packages: map[string]*types.Package{},
		info:     &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}},
		assigned: map[types.Object][]ast.Expr{}, forwarded: map[types.Object][]types.Object{}, literals: map[types.Object]*ast.FuncLit{},
		values: map[types.Object][]string{}, found: map[string]bool{}, inline: map[string]bool{},
	}
	if _, err := p.Import(module + main); err != nil {
		return nil, err
	}
	for _, file := range p.syntax {
		p.noteFlows(file, nil)
	}
	return p, nil
}

// Import implements types.Importer. Other modules stay unknown, which is much quicker.
func (p *program) Import(path string) (*types.Package, error) {
	if known := p.packages[path]; known != nil {
		return known, nil
	}
	folder, own := strings.CutPrefix(path, p.module)
	if !own {
		return nil, errors.New("another module")
	}
	linux := build.Default // the same result on every system
	linux.GOOS = "linux"
	listed, err := linux.ImportDir(filepath.Join(p.root, folder), 0)
	if err != nil {
		return nil, err
	}
	var files []*ast.File
	for _, name := range listed.GoFiles {
		file, err := parser.ParseFile(p.files, filepath.Join(listed.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	config := types.Config{Importer: p, Error: func(error) {}}
	p.packages[path], _ = config.Check(path, p.files, files, p.info)
	p.syntax = append(p.syntax, files...)
	return p.packages[path], nil
}

// object returns the variable, field or function that an expression names. A map or a
// slice stands for its elements.
func (p *program) object(e ast.Expr) types.Object {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return p.info.ObjectOf(e)
	case *ast.SelectorExpr:
		return p.info.ObjectOf(e.Sel)
	case *ast.IndexExpr:
		return p.object(e.X)
	}
	return nil
}

// signature returns the parameters and results of the function that a call runs, or nil.
func (p *program) signature(call *ast.CallExpr) *types.Signature {
	called := p.object(call.Fun)
	if literal := p.literals[called]; literal != nil {
		signature, _ := p.info.TypeOf(literal).(*types.Signature)
		return signature
	}
	if function, is := called.(*types.Func); is {
		return function.Signature()
	}
	return nil
}

// noteFlows notes every assignment in a part of a function.
func (p *program) noteFlows(within ast.Node, function *types.Signature) {
	ast.Inspect(within, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.FuncDecl:
			if declared, is := p.info.Defs[n.Name].(*types.Func); is && n.Body != nil {
				p.noteFlows(n.Body, declared.Signature())
			}
			return false
		case *ast.FuncLit:
			signature, _ := p.info.TypeOf(n).(*types.Signature)
			p.noteFlows(n.Body, signature)
			return false
		case *ast.AssignStmt:
			if n.Tok == token.ADD_ASSIGN {
				p.assign(objects(p, n.Lhs), []ast.Expr{&ast.BinaryExpr{X: n.Lhs[0], Op: token.ADD, Y: n.Rhs[0]}})
			} else {
				p.assign(objects(p, n.Lhs), n.Rhs)
			}
		case *ast.ValueSpec:
			p.assign(objects(p, n.Names), n.Values)
		case *ast.ReturnStmt:
			if function != nil {
				p.assign(variables(function.Results()), n.Results)
			}
		case *ast.CallExpr:
			if called := p.signature(n); called != nil {
				p.assign(p.wordsAmong(called.Params(), p.object(n.Fun)), n.Args)
			}
		case *ast.CompositeLit:
			p.assignFields(n)
		}
		return true
	})
}

func objects[E ast.Expr](p *program, names []E) (all []types.Object) {
	for _, name := range names {
		all = append(all, p.object(name))
	}
	return all
}

func variables(tuple *types.Tuple) (all []types.Object) {
	for v := range tuple.Variables() {
		all = append(all, v)
	}
	return all
}

// wordsAmong returns the parameters of a function, and nil for each that holds data.
func (p *program) wordsAmong(parameters *types.Tuple, function types.Object) []types.Object {
	all := variables(parameters)
	for i, parameter := range all {
		if slices.Contains(p.data, function.Name()+"."+parameter.Name()) {
			all[i] = nil
		}
	}
	return all
}

func (p *program) assign(to []types.Object, values []ast.Expr) {
	if len(values) == 1 && len(to) > 1 {
		if call, is := values[0].(*ast.CallExpr); is {
			if called := p.signature(call); called != nil && called.Results().Len() == len(to) {
				for i, result := range variables(called.Results()) {
					p.forwarded[to[i]] = append(p.forwarded[to[i]], result)
				}
				return
			}
			values = slices.Repeat(values, len(to))
		}
	}
	for i, value := range values[:min(len(values), len(to))] {
		if literal, is := value.(*ast.FuncLit); is && to[i] != nil {
			p.literals[to[i]] = literal
		}
		p.assigned[to[i]] = append(p.assigned[to[i]], value)
	}
}

func (p *program) assignFields(literal *ast.CompositeLit) {
	typ := p.info.TypeOf(literal)
	if typ == nil {
		return
	}
	if pointer, is := typ.(*types.Pointer); is {
		typ = pointer.Elem()
	}
	fields, is := typ.Underlying().(*types.Struct)
	if !is {
		return
	}
	for i, element := range literal.Elts {
		if pair, is := element.(*ast.KeyValueExpr); is {
			p.assign([]types.Object{p.object(pair.Key)}, []ast.Expr{pair.Value})
		} else if i < fields.NumFields() {
			p.assign([]types.Object{fields.Field(i)}, []ast.Expr{element})
		}
	}
}

// sentences returns what can stand in the fields, which are named like "/package.Type.Field".
// Values are called {1}, {2}, or {n1}, {n2} if they are numbers.
func (p *program) sentences(fields []string) ([]string, error) {
	for _, name := range fields {
		field := p.field(name)
		if field == nil {
			return nil, errors.New("there is no field " + name)
		}
		p.note(p.valuesOf(field))
	}
	return slices.Sorted(maps.Keys(p.found)), nil
}

func (p *program) field(name string) types.Object {
	parts := strings.Split(name, ".")
	in := p.packages[p.module+parts[0]]
	if in == nil || in.Scope().Lookup(parts[1]) == nil {
		return nil
	}
	if function, is := in.Scope().Lookup(parts[1]).(*types.Func); is {
		return function.Scope().Lookup(parts[2])
	}
	field, _, _ := types.LookupFieldOrMethod(in.Scope().Lookup(parts[1]).Type(), true, in, parts[2])
	return field
}

// sentenceEnd is where Words.Sentences splits a text.
var sentenceEnd = regexp.MustCompile(`\.(?: +|$)`)

var valueMark = regexp.MustCompile("[" + anyText + anyNumber + valueText + valueNumber + "]")

func (p *program) note(texts []string) {
	for _, text := range texts {
		for _, sentence := range sentenceEnd.Split(text, -1) {
			if !strings.ContainsFunc(sentence, unicode.IsLetter) {
				continue
			}
			count := 0
			code := valueMark.ReplaceAllStringFunc(strings.TrimSpace(sentence), func(mark string) string {
				count++
				return map[string]string{anyText: "{", anyNumber: "{n", valueText: "{", valueNumber: "{n"}[mark] + strconv.Itoa(count) + "}"
			})
			p.found[code] = true
			p.inline[code] = p.inline[code] || strings.ContainsAny(sentence, anyText+anyNumber)
		}
	}
}

func (p *program) valuesOf(variable types.Object) []string {
	if known, is := p.values[variable]; is {
		return known // in a cycle: what is known so far
	}
	p.values[variable] = nil
	add := func(more []string) {
		all := slices.Concat(p.values[variable], more)
		slices.Sort(all)
		p.values[variable] = slices.Compact(all)
	}
	for _, e := range p.assigned[variable] {
		add(p.texts(e))
	}
	for _, result := range p.forwarded[variable] {
		add(p.valuesOf(result))
	}
	if len(p.values[variable]) == 0 {
		add([]string{anyText})
	}
	return p.values[variable]
}

// texts returns what an expression can be.
func (p *program) texts(e ast.Expr) []string {
	e = ast.Unparen(e)
	if known := p.info.Types[e].Value; known != nil && known.Kind() == constant.String {
		return []string{constant.StringVal(known)}
	}
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return []string{text}
		}
	case *ast.BinaryExpr:
		return join(p.part(e.X), p.part(e.Y))
	case *ast.CallExpr:
		return p.results(e)
	case *ast.KeyValueExpr:
		return p.texts(e.Value)
	case *ast.CompositeLit:
		var all []string
		for _, element := range e.Elts {
			all = append(all, p.texts(element)...)
		}
		return all
	}
	switch named := p.object(e).(type) {
	case *types.Const:
		if named.Val().Kind() == constant.String {
			return []string{constant.StringVal(named.Val())}
		}
	case *types.Var:
		if named.Name() == "Detail" && named.Pkg().Path() == p.module {
			return []string{"."} // whole sentences, which are found where they are written
		}
		if isData := named.IsField() && named.Exported(); !isData {
			return p.valuesOf(named)
		}
	}
	return []string{anyText}
}

// part returns what a part of a longer text can be. If that is a value, such as a name,
// the words that can stand in its place are translated by themselves.
func (p *program) part(e ast.Expr) []string {
	texts := p.texts(e)
	if slices.Contains(texts, anyText) || len(texts) == 0 {
		p.note(texts)
		return []string{anyText}
	}
	return texts
}

var verb = regexp.MustCompile(`%[-+# 0-9.]*[a-zA-Z%]`)

func (p *program) results(call *ast.CallExpr) []string {
	if p.info.Types[call.Fun].IsType() {
		return p.texts(call.Args[0])
	}
	switch name := types.ExprString(call.Fun); {
	case strings.HasSuffix(name, ".DetailWords"):
		return []string{"."} // whole sentences, which are found where they are written
	case strings.HasSuffix(name, "Wordsf"):
		return p.withValues(call)
	}
	switch types.ExprString(call.Fun) {
	case "fmt.Sprintf":
		var all []string
		for _, format := range p.texts(call.Args[0]) {
			all = append(all, p.formatted(format, call.Args[1:])...)
		}
		return all
	case "strconv.Itoa":
		return []string{anyNumber}
	case "cmp.Or":
		return p.texts(&ast.CompositeLit{Elts: call.Args})
	}
	if called := p.signature(call); called != nil && called.Results().Len() > 0 && !slices.Contains(p.data, p.object(call.Fun).Name()) {
		return p.valuesOf(called.Results().At(0))
	}
	return []string{anyText}
}

// withValues returns what a call of Wordsf can be. An argument that is a text itself is noted on its own.
func (p *program) withValues(call *ast.CallExpr) (all []string) {
	for _, arg := range call.Args[1:] {
		p.note(p.texts(arg))
	}
	for _, format := range p.texts(call.Args[0]) {
		all = append(all, verb.ReplaceAllStringFunc(format, func(v string) string {
			return cmp.Or(map[string]string{"%%": "%", "%d": valueNumber}[v], valueText)
		}))
	}
	return all
}

func (p *program) formatted(format string, args []ast.Expr) []string {
	between := verb.Split(format, -1)
	all := between[:1]
	for i, v := range verb.FindAllString(format, -1) {
		value := []string{anyText}
		switch {
		case v == "%%":
			all = join(all, []string{"%" + between[i+1]})
			continue
		case v == "%d":
			value = []string{anyNumber}
		case v == "%s" && len(args) > 0:
			value = p.part(args[0])
		}
		args = args[min(1, len(args)):]
		all = join(join(all, value), between[i+1:i+2])
	}
	return all
}

func join(starts, ends []string) (all []string) {
	for _, start := range starts {
		for _, end := range ends {
			all = append(all, start+end)
		}
	}
	return all
}
