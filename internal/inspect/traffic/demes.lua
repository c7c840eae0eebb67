-- Shows the frames of DeMes in Wireshark and tshark, 4.0 or newer. "demes node dissector" prints this file.
--
--   demes run --p2p-port 4001 --keylog keys.log
--   tshark -X lua_script:demes.lua -o tls.keylog_file:keys.log -o udp.try_heuristic_first:TRUE -r demes.pcapng -Y demes
--
-- The capture has to begin before the connections do. Filters: demes.kind, demes.chat, demes.size,
-- demes.stream, demes.relayed, and demes.MESSAGE.FIELD for the fields of demes.proto, such as
-- demes.event_body.seq. Contents, names, keys and signatures are shown by their size.
--
-- The layers, each read by the function of its name:
--
--   QUIC (decrypted by Wireshark) ---------------> stream -> /demes/…
--   TCP -> connection -> noise -> yamux ---------> stream -> /demes/…
--             ^------------ a relayed connection <---'
--
-- It is a postdissector, so it works on any port, and it puts the bytes of streams in order by itself.

local demes = Proto("demes", "DeMes")
local schema -- at the end of this file

local MAX_MESSAGE = 4 * 1024 * 1024 -- the longest that a node accepts
local MAX_HELD = 32 * 1024 * 1024 -- bytes of one stream that wait for a missing packet or key
local MAX_DEPTH = 16
local MAX_TEXT = 256
local MAX_INFO = 200
local SHORT_ID = 8

---- Bytes ----------------------------------------------------------------------------------------

local function big_endian(bytes)
  local n = 0
  for i = 1, #bytes do n = n * 256 + bytes:byte(i) end
  return n
end

local function hex(bytes)
  return (bytes:gsub(".", function(c) return string.format("%02x", c:byte()) end))
end

local function unhex(text)
  return (text:gsub("..", function(pair) return string.char(tonumber(pair, 16)) end))
end

-- id_text writes an id as the local API does.
local function id_text(bytes)
  local out = {}
  for at = 0, #bytes * 8 - 1, 5 do
    local i = math.floor(at / 8) + 1
    local digit = bit.band(bit.rshift(bytes:byte(i) * 256 + (bytes:byte(i + 1) or 0), 11 - at % 8), 31) + 1
    out[#out + 1] = ("abcdefghijklmnopqrstuvwxyz234567"):sub(digit, digit)
  end
  return table.concat(out)
end

-- pipe runs a reader as a coroutine, and returns the function that gives it more bytes. The reader
-- gets read(n), which waits for n bytes, and wait(), which waits for any more.
local function pipe(reader)
  local parts, first, last, at, held = {}, 1, 0, 1, 0
  local function read(n)
    while held < n do coroutine.yield() end
    held = held - n
    local out = {}
    while n > 0 do
      local piece = parts[first]:sub(at, at + n - 1)
      out[#out + 1], n, at = piece, n - #piece, at + #piece
      if at > #parts[first] then parts[first], first, at = nil, first + 1, 1 end
    end
    return table.concat(out)
  end
  local thread = coroutine.create(function() reader(read, coroutine.yield) end)
  return function(bytes)
    if not thread or #bytes == 0 then return end
    last, held = last + 1, held + #bytes
    parts[last] = bytes
    assert(coroutine.resume(thread))
    if coroutine.status(thread) == "dead" or held > MAX_HELD then thread, parts = nil, nil end
  end
end

-- in_order returns a function that takes pieces of a stream with their offsets, in any order and
-- any number of times, and feeds each byte once.
local function in_order(feed)
  local due, early, held, nearest = 0, {}, 0, math.huge
  local function deliver(offset, bytes)
    if offset + #bytes <= due then return end
    local new = bytes:sub(due - offset + 1)
    due = offset + #bytes
    feed(new)
  end
  return function(offset, bytes)
    if offset > due then
      if held > MAX_HELD then return end
      early[#early + 1], held, nearest = { offset, bytes }, held + #bytes, math.min(nearest, offset)
      return
    end
    deliver(offset, bytes)
    if nearest > due then return end
    local pieces = early
    table.sort(pieces, function(a, b) return a[1] < b[1] end)
    early, held, nearest = {}, 0, math.huge
    for _, piece in ipairs(pieces) do
      if piece[1] <= due then
        deliver(piece[1], piece[2])
      else
        early[#early + 1], held, nearest = piece, held + #piece[2], math.min(nearest, piece[1])
      end
    end
  end
end

-- both_ways makes the two directions of a stream or connection, which share a table.
local function both_ways(reader, relayed)
  local shared, feeds = { relayed = relayed }, {}
  for side = 1, 2 do
    feeds[side] = pipe(function(read, wait) reader(read, shared, side, wait) end)
  end
  return feeds
end

---- Protocol buffers -----------------------------------------------------------------------------

-- varint returns the low and the high 32 bits of a number, and where it ends; nothing if it is cut off.
local function varint(raw, at, stop)
  local low, high = 0, 0
  for shift = 0, 63, 7 do
    if at >= stop then return end
    local byte = raw:byte(at + 1)
    local part = byte % 128
    at = at + 1
    if shift < 28 then
      low = low + part * 2 ^ shift
    elseif shift == 28 then
      low, high = low + part % 16 * 2 ^ 28, math.floor(part / 16)
    else
      high = (high + part * 2 ^ (shift - 32)) % 2 ^ 32
    end
    if byte < 128 then return math.floor(low), math.floor(high), at end
  end
end

local VARINT, FIXED64, BYTES, FIXED32 = 0, 1, 2, 5

-- consume reads one value, and returns it and where it ends; nothing if it is malformed.
local function consume(encoding, raw, at, stop)
  if encoding == FIXED32 or encoding == FIXED64 then
    local size = encoding == FIXED32 and 4 or 8
    if at + size > stop then return end
    local low, high = raw:sub(at + 1, at + 4), raw:sub(at + 5, at + size)
    return { at = at, size = size, low = big_endian(low:reverse()), high = big_endian(high:reverse()) }, at + size
  end
  local low, high, after = varint(raw, at, stop)
  if low and encoding == VARINT then
    return { at = at, size = after - at, low = low, high = high }, after
  elseif low and encoding == BYTES and high == 0 and after + low <= stop then
    return { at = after, size = low }, after + low
  end
end

-- decode returns the values of the known fields of a message, and whether that is all.
local function decode(name, raw, at, stop, depth)
  local values, whole, is_rafts = {}, true, false
  local function add(field, value)
    value.field, value.form = field, field.form
    values[#values + 1] = value
    if name == "raft_entry" and field.name == "type" then is_rafts = value.low ~= 0 end
    if field.inner and is_rafts then -- the data of a change of the council
      value.form = "size"
    elseif field.inner then
      local complete
      value.values, complete = decode(field.inner, raw, value.at, value.at + value.size, depth + 1)
      whole = whole and complete
    end
  end
  while at < stop do
    local tag, _, after = varint(raw, at, stop)
    if not tag or depth > MAX_DEPTH then return values, false end
    local field, encoding, value = schema[name][math.floor(tag / 8)], tag % 8, nil
    value, at = consume(encoding, raw, after, stop)
    if not value then return values, false end
    if field and encoding == field.encoding then
      add(field, value)
    elseif field and encoding == BYTES and field.repeated then -- packed numbers
      local inside = value.at
      while inside < at do
        value, inside = consume(field.encoding, raw, inside, at)
        if not value then return values, false end
        add(field, value)
      end
    end
  end
  return values, whole
end

local function find(values, wanted)
  for _, value in ipairs(values) do
    if wanted(value) then return value end
  end
end

-- chat_of returns the first chat that a message names.
local function chat_of(values, raw)
  for _, value in ipairs(values) do
    if value.field.name == "chat" and value.size == 32 then return id_text(raw:sub(value.at + 1, value.at + 32)) end
    local chat = value.values and chat_of(value.values, raw)
    if chat then return chat end
  end
end

---- The protocols of DeMes -----------------------------------------------------------------------

local found -- what ends in the packet that is being read

local function report(shared, type, raw, size)
  found[#found + 1] = { stream = shared.protocol, relayed = shared.relayed, chat = shared.chat, type = type, raw = raw, size = size or #raw }
end

-- message reads a length, unless it is given, and what follows. It returns nothing if that is too long.
local function message(read, shared, type, size)
  size = size or big_endian(read(4))
  if size > MAX_MESSAGE then return report(shared, "oversized", nil, size) end
  local raw = read(size)
  report(shared, type, type ~= "chunk" and raw or nil, size)
  return raw
end

local function messages(asked, answered)
  return function(read, shared, opened)
    while message(read, shared, opened and asked or answered or asked) do end
  end
end

local protocols = {
  ["/demes/beats/1"] = messages("beat"),
  ["/demes/sleep/1"] = messages("sleep"),
  ["/demes/ways/1"] = messages("ways"),
  ["/demes/probe/1"] = messages("ways"),
  ["/demes/join/2"] = messages("join_ask", "join_answer"),
}

protocols["/demes/frames/3"] = function(read, shared)
  report(shared, "link_greeting", read(16))
  if message(read, shared, "link_start") then messages("frame")(read, shared) end
end

-- The first question says what follows.
local function ask_for_files(read, shared)
  local raw = message(read, shared, "file_ask")
  if not raw then return end
  local values = decode("file_ask", raw, 0, #raw, 0)
  local function has(name) return find(values, function(value) return value.field.name == name end) end
  shared.chat = chat_of(values, raw)
  shared.answer = has("confirm") and "confirmation" or has("journey") and "journey_answer" or nil
  if has("journey") then return messages("journey_ask")(read, shared) end
  while true do report(shared, "chunk_ask", read(4)) end
end

protocols["/demes/files/1"] = function(read, shared, opened)
  if opened then return ask_for_files(read, shared) end
  local size = big_endian(read(4)) -- by then the question is known
  if message(read, shared, shared.answer or "file_answer", size) then messages(shared.answer or "chunk")(read, shared) end
end

---- libp2p ---------------------------------------------------------------------------------------

local MULTISTREAM = "/multistream/1.0.0\n"
local MAX_DELIMITED = 4096

-- delimited reads what follows its length as a varint.
local function delimited(read)
  local size = read(1):byte()
  if size >= 128 then size = size - 128 + read(1):byte() * 128 end
  return size <= MAX_DELIMITED and read(size) or ""
end

-- negotiate returns the protocol that one side proposes or accepts; nothing if this is not libp2p.
local function negotiate(read)
  if read(1):byte() ~= #MULTISTREAM or read(#MULTISTREAM) ~= MULTISTREAM then return end
  local line
  repeat line = delimited(read) until line ~= "na\n"
  return line:match("^([!-~]+)\n$")
end

local connection

local function stream(read, shared, side, wait)
  local protocol = negotiate(read)
  if not protocol then return end
  shared.protocol, shared.opener = protocol, shared.opener or side
  if protocol:find("^/libp2p/circuit/relay/") then
    delimited(read) -- the request to relay, or its answer
    shared.relayed = true
    return connection(read, shared, side, wait)
  end
  if not protocol:find("^/demes/") then return end
  local opened = shared.opener == side
  report(shared, opened and "stream_open" or "stream_accept", nil, #protocol + 1)
  if protocols[protocol] then protocols[protocol](read, shared, opened) end
end

local YAMUX_DATA = 0

local function yamux(read, shared, side)
  shared.streams = shared.streams or {}
  while true do
    local head = read(12)
    if head:byte(1) ~= 0 then return end -- its version
    if head:byte(2) == YAMUX_DATA then
      local id = head:sub(5, 8)
      shared.streams[id] = shared.streams[id] or both_ways(stream, shared.relayed)
      shared.streams[id][side](read(big_endian(head:sub(9, 12))))
    end
  end
end

local function words(bytes)
  local out = {}
  for at = 1, #bytes, 4 do out[#out + 1] = bit.tobit(big_endian(bytes:sub(at, at + 3):reverse())) end
  return out
end

local QUARTER_ROUNDS = {
  { 1, 5, 9, 13 }, { 2, 6, 10, 14 }, { 3, 7, 11, 15 }, { 4, 8, 12, 16 },
  { 1, 6, 11, 16 }, { 2, 7, 12, 13 }, { 3, 8, 9, 14 }, { 4, 5, 10, 15 },
}

-- chacha20 decrypts the message of a Noise session that has a number (RFC 8439). Wireshark 4.0
-- offers no cipher to Lua.
local function chacha20(key, number, sealed)
  local xor, rol, band, rshift = bit.bxor, bit.rol, bit.band, bit.rshift
  local start, x, out = words("expand 32-byte k" .. key), {}, {}
  start[13], start[14], start[15], start[16] = 0, 0, number, 0
  for at = 0, #sealed - 1, 64 do
    start[13] = start[13] + 1
    for i = 1, 16 do x[i] = start[i] end
    for round = 0, 79 do
      local q = QUARTER_ROUNDS[round % 8 + 1]
      local a, b, c, d = x[q[1]], x[q[2]], x[q[3]], x[q[4]]
      a = a + b; d = rol(xor(d, a), 16)
      c = c + d; b = rol(xor(b, c), 12)
      a = a + b; d = rol(xor(d, a), 8)
      c = c + d; b = rol(xor(b, c), 7)
      x[q[1]], x[q[2]], x[q[3]], x[q[4]] = a, b, c, d
    end
    for i = 1, 16 do
      local b1, b2, b3, b4 = sealed:byte(at + 4 * i - 3, at + 4 * i)
      if not b1 then break end
      local word = xor(x[i] + start[i], b1 + (b2 or 0) * 0x100 + (b3 or 0) * 0x10000 + (b4 or 0) * 0x1000000)
      out[#out + 1] = string.char(band(word, 255), band(rshift(word, 8), 255), band(rshift(word, 16), 255), rshift(word, 24))
    end
  end
  return table.concat(out):sub(1, #sealed)
end

local noise_keys, key_log_size

-- noise_key looks a key up in the key log, which grows during a live capture.
local function noise_key(label, ephemeral)
  local name = label .. " " .. hex(ephemeral)
  local file = not noise_keys[name] and io.open(get_preference("tls.keylog_file") or "", "rb")
  if not file then return noise_keys[name] end
  local size = file:seek("end")
  if size ~= key_log_size then
    key_log_size = size
    file:seek("set")
    for known, key in (file:read("*a") or ""):gmatch("(NOISE_[%u_]+ %x+) (%x+)") do
      if #key == 64 then noise_keys[known] = unhex(key) end
    end
  end
  file:close()
  return noise_keys[name]
end

local EPHEMERAL_BYTES, TAG_BYTES = 32, 16

-- noise reads the handshake XX, whose first message is the initiator's ephemeral key alone, and
-- decrypts what follows. It does not check the tags.
local function noise(read, shared, side, wait)
  local function next_message() return read(big_endian(read(2))) end
  local first, label = next_message(), "NOISE_RESPONDER_KEY"
  if #first == EPHEMERAL_BYTES then
    shared.ephemeral, label = first, "NOISE_INITIATOR_KEY"
    next_message()
  end
  while not (shared.ephemeral and noise_key(label, shared.ephemeral)) do wait() end
  local key, feed = noise_key(label, shared.ephemeral), pipe(function(plain) yamux(plain, shared, side) end)
  local number = 0
  while true do
    feed(chacha20(key, number, next_message():sub(1, -TAG_BYTES - 1)))
    number = number + 1
  end
end

function connection(read, shared, side, wait)
  if negotiate(read) == "/noise" then noise(read, shared, side, wait) end
end

---- Packets --------------------------------------------------------------------------------------

local quic = {
  connection = Field.new("quic.connection.number"), id = Field.new("quic.stream.stream_id"),
  has_offset = Field.new("quic.stream.off"), offset = Field.new("quic.stream.offset"), data = Field.new("quic.stream_data"),
}
local tcp = { connection = Field.new("tcp.stream"), seq = Field.new("tcp.seq_raw"), data = Field.new("tcp.payload") }

local connections, packets, handshakes

function demes.init()
  connections, packets, handshakes, noise_keys, key_log_size = {}, {}, {}, {}, nil
end

local function ends_of(pinfo)
  return tostring(pinfo.src) .. " " .. pinfo.src_port, tostring(pinfo.dst) .. " " .. pinfo.dst_port
end

-- Two members often dial each other at once, between the same two ports. Wireshark 4.0 keeps one TLS
-- session for a pair of ports, and would decrypt only one of these connections. So this stands in front
-- of its QUIC dissector, and shows it other ports for the handshake of each connection.
local apart = Proto("demes_quic", "DeMes: QUIC connections between the same ports")
local quic_dissector = Dissector.get("quic")

local ID_BYTES = 4 -- of a node's connection ids
local HEADER_BYTES = 47 -- up to the end of the longest ids

-- handshake_of numbers the connections between two ports by the ids of their handshakes. It returns 0
-- for later ids, by which Wireshark finds a connection by itself, and for the QUIC of other programs.
local function handshake_of(header, pinfo)
  local from, to = ends_of(pinfo)
  local pair = from < to and from .. " " .. to or to .. " " .. from
  local known = handshakes[pair] or { count = 0 }
  handshakes[pair] = known
  if header:byte(1) < 0x80 then return known[header:sub(2, 1 + ID_BYTES)] or 0 end
  local destination_size = header:byte(6) or 0
  if destination_size < ID_BYTES or header:byte(7 + destination_size) ~= ID_BYTES then return 0 end
  local destination, source = header:sub(7, 6 + ID_BYTES), header:sub(8 + destination_size, 7 + destination_size + ID_BYTES)
  local number = known[destination] or known[source] or known.count + 1
  known[destination], known[source], known.count = number, number, math.max(known.count, number)
  return number
end

-- packet_size returns the size of the packets in a datagram. Linux sends a batch of them as one
-- (GSO), and a capture on the sender's machine shows it so. Each begins with the same connection id.
local function packet_size(raw)
  local again = raw:byte(1) < 0x80 and #raw > HEADER_BYTES and raw:find(raw:sub(2, 1 + ID_BYTES), HEADER_BYTES, true)
  return again and again - 2 or #raw
end

local function keep_apart(tvb, pinfo, tree)
  if tvb:len() == 0 then return end
  local from, to = pinfo.src_port, pinfo.dst_port
  local raw = tvb():bytes():raw()
  local shift, size = handshake_of(raw, pinfo) % 0x10000 * 0x10000, packet_size(raw)
  pinfo.src_port, pinfo.dst_port = from + shift, to + shift
  for at = 0, #raw - 1, size do -- QUIC's dissector shows by itself what is malformed
    pcall(quic_dissector.call, quic_dissector, tvb(at, math.min(size, #raw - at)):tvb(), pinfo, tree)
  end
  pinfo.src_port, pinfo.dst_port = from, to
end

apart.dissector = keep_apart
apart:register_heuristic("udp", function(tvb, pinfo, tree)
  local is_initial = tvb:len() > HEADER_BYTES and tvb(0, 1):bitfield(0, 4) == 0xc and tvb(1, 4):uint() == 1
  if not is_initial then return false end
  pinfo.conversation = apart
  keep_apart(tvb, pinfo, tree)
  return true
end)

local function bytes_of(field) return field.len > 0 and field.range:bytes():raw() or "" end

-- locate returns a packet's connection and its direction there. One end may change its address.
local function locate(name, pinfo)
  local from, to = ends_of(pinfo)
  local known = connections[name] or { from = from, to = to, streams = {} }
  connections[name] = known
  return known, (from == known.from or to == known.to) and 1 or 2
end

local function ordered_both_ways(reader)
  local feeds = both_ways(reader)
  return { in_order(feeds[1]), in_order(feeds[2]) }
end

local function read_quic(pinfo)
  local known, side = locate("quic " .. quic.connection().value, pinfo)
  local ids, has_offset, offsets = { quic.id() }, { quic.has_offset() }, { quic.offset() }
  for i, data in ipairs({ quic.data() }) do
    local id = tostring(ids[i].value)
    local offset = has_offset[i].value and table.remove(offsets, 1).value:tonumber() or 0
    known.streams[id] = known.streams[id] or ordered_both_ways(stream)
    known.streams[id][side](math.floor(offset), bytes_of(data))
  end
end

local function read_tcp(pinfo)
  local known, side = locate("tcp " .. tcp.connection().value, pinfo)
  local seq = tcp.seq().value
  known.feeds = known.feeds or ordered_both_ways(connection)
  local last = known.streams[side] or { seq = seq, offset = 0 }
  local step = (seq - last.seq + 0x80000000) % 0x100000000 - 0x80000000 -- the numbers wrap around
  known.streams[side] = { seq = seq, offset = last.offset + step }
  known.feeds[side](last.offset + step, bytes_of(tcp.data()))
end

-- frames_in returns the frames that end in a packet. Wireshark shows a packet many times.
local function frames_in(pinfo)
  local reader = quic.data() and quic.connection() and read_quic or tcp.data() and tcp.connection() and read_tcp
  if reader and not packets[pinfo.number] then
    found = {}
    packets[pinfo.number] = found
    reader(pinfo)
  end
  return packets[pinfo.number] or {}
end

---- What is shown --------------------------------------------------------------------------------

local shown = {
  kind = ProtoField.string("demes.kind", "Kind"),
  chat = ProtoField.string("demes.chat", "Chat"),
  size = ProtoField.uint32("demes.size", "Size"),
  stream = ProtoField.string("demes.stream", "Stream"),
  relayed = ProtoField.bool("demes.relayed", "Relayed"),
  partial = ProtoField.bool("demes.partial", "Malformed"),
}

local function proto_field(filter, field)
  local form, name = field.form, field.name
  if form == "message" then return ProtoField.none(filter, name) end
  if form == "uint" then return ProtoField.uint64(filter, name) end
  if form == "int" or form == "zigzag" then return ProtoField.int64(filter, name) end
  if form == "bool" then return ProtoField.bool(filter, name) end
  if form == "enum" then return ProtoField.uint32(filter, name, base.DEC, field.names) end
  if form == "size" then return ProtoField.uint32(filter, name, base.DEC + base.UNIT_STRING, { " byte", " bytes" }) end
  return ProtoField.string(filter, name)
end

local function register()
  local all = {}
  for _, field in pairs(shown) do all[#all + 1] = field end
  for name, fields in pairs(schema) do
    for _, field in pairs(fields) do
      field.shown = proto_field("demes." .. name .. "." .. field.name, field)
      all[#all + 1] = field.shown
    end
  end
  demes.fields = all
  register_postdissector(demes)
end

-- scalar returns a value for the tree, and its text for the Info column if it belongs there.
-- It returns nothing for bytes that are not what their field should hold.
local function scalar(value, raw)
  local form = value.form
  if form == "bool" then return value.low + value.high > 0, tostring(value.low + value.high > 0) end
  if form == "enum" then return value.low, value.field.names[value.low] or tostring(value.low) end
  if value.low then
    local number = UInt64.new(value.low, value.high)
    if form == "zigzag" then number = number:rshift(1):bxor(value.low % 2 == 1 and UInt64.max() or UInt64.new(0)) end
    if form ~= "uint" then number = Int64.new(number) end
    return number, tostring(number)
  end
  if form == "size" then return value.field.form == "size" and value.size or nil end
  local bytes = raw:sub(value.at + 1, value.at + value.size)
  if form == "id" and #bytes == 32 then
    local id = id_text(bytes)
    return id, value.field.name ~= "chat" and id:sub(1, SHORT_ID) or nil
  end
  if form == "hash" and #bytes == 32 then return hex(bytes) end
  if form == "text" and #bytes <= MAX_TEXT and not bytes:find("[^!-~]") then return bytes, bytes end
end

-- show_values adds values to a tree, and returns them in short. The field that is the kind has no name there.
local function show_values(tree, tvb, raw, values, kind)
  local brief = {}
  for _, value in ipairs(values) do
    local field, text = value.field, nil
    local range = value.size > 0 and tvb(value.at, value.size) or tvb(0, 0)
    if value.values then
      text = show_values(tree:add(field.shown, range), tvb, raw, value.values)
      if text == "" then text = nil elseif value ~= kind then text = field.name .. "={" .. text .. "}" end
    else
      local content, short = scalar(value, raw)
      if content == nil then
        tree:add(range, field.name .. ": " .. value.size .. " bytes")
      else
        tree:add(field.shown, range, content)
      end
      text = short and short ~= "0" and short ~= "false" and field.name .. "=" .. short or nil
    end
    brief[#brief + 1] = text
  end
  return table.concat(brief, " ")
end

-- show adds a frame to the tree of a packet, and returns its kind and the rest of its summary.
local function show(root, frame)
  local raw, kind, values, whole, named = frame.raw or "", frame.type, {}, true, nil
  if schema[frame.type] then values, whole = decode(frame.type, raw, 0, #raw, 0) end
  if frame.type == "frame" then
    named = find(values, function(value) return value.values end)
    kind = named and named.field.name or "unknown"
  end
  local chat = frame.chat or frame.type ~= "beat" and chat_of(values, raw)
  local tvb = #raw > 0 and ByteArray.new(raw, true):tvb("DeMes " .. kind)
  local tree = tvb and root:add(demes, tvb()) or root:add(demes)
  tree:append_text(", " .. kind)
  tree:add(shown.kind, kind):set_generated()
  if chat then tree:add(shown.chat, chat):set_generated() end
  tree:add(shown.size, frame.size):set_generated()
  tree:add(shown.stream, frame.stream):set_generated()
  if frame.relayed then tree:add(shown.relayed, true):set_generated() end
  if not whole then tree:add(shown.partial, true):set_generated() end
  local brief = kind:find("^stream_") and frame.stream or show_values(tree, tvb, raw, values, named)
  return kind, (frame.relayed and " (relayed)" or "") .. (chat and " chat=" .. chat:sub(1, SHORT_ID) or "") .. (brief ~= "" and " " .. brief or "")
end

function demes.dissector(_, pinfo, root)
  local frames, summaries = frames_in(pinfo), {}
  for i, frame in ipairs(frames) do
    local kind, rest = show(root, frame)
    local room = math.floor(MAX_INFO / #frames)
    summaries[i] = kind .. (#rest > room and rest:sub(1, room):gsub(" [^ ]*$", "") .. " …" or rest)
  end
  if #frames > 0 then
    pinfo.cols.protocol:set("DeMes")
    pinfo.cols.info:clear_fence()
    pinfo.cols.info:set(table.concat(summaries, "; "))
  end
end

-- The rest is made from demes.proto by "go generate ./internal/inspect/traffic". Do not edit it.
schema = {
  ["account_file_ask"] = {
    [1] = { name = "sealed", form = "size", encoding = 2 },
    [2] = { name = "locator", form = "size", encoding = 2 },
    [3] = { name = "replaces", form = "id", encoding = 2 },
    [4] = { name = "agrees", form = "bool", encoding = 0 },
  },
  ["account_news"] = {
    [1] = { name = "revocations", form = "message", encoding = 2, repeated = true, inner = "revocation" },
    [2] = { name = "elsewhere", form = "message", encoding = 2, repeated = true, inner = "device_cert" },
    [3] = { name = "names", form = "message", encoding = 2, repeated = true, inner = "device_name" },
    [20] = { name = "move_ask", form = "message", encoding = 2, inner = "move_ask" },
    [21] = { name = "move_answer", form = "message", encoding = 2, inner = "move_answer" },
    [22] = { name = "import_offer", form = "message", encoding = 2, inner = "import_offer" },
  },
  ["account_sync"] = {
    [3] = { name = "parts", form = "message", encoding = 2, repeated = true, inner = "part" },
    [4] = { name = "key", form = "size", encoding = 2 },
  },
  ["added_chat"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "suite", form = "uint", encoding = 0 },
    [3] = { name = "title", form = "size", encoding = 2 },
    [4] = { name = "contacts", form = "message", encoding = 2, repeated = true, inner = "contact" },
    [5] = { name = "again", form = "bool", encoding = 0 },
    [6] = { name = "relays", form = "size", encoding = 2, repeated = true },
    [7] = { name = "return_key", form = "size", encoding = 2 },
    [8] = { name = "invitee", form = "size", encoding = 2 },
    [9] = { name = "server", form = "size", encoding = 2 },
  },
  ["admission"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "admission_body" },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "signature", form = "size", encoding = 2 },
  },
  ["admission_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "line", form = "uint", encoding = 0 },
    [4] = { name = "since_index", form = "uint", encoding = 0 },
    [5] = { name = "continuations", form = "size", encoding = 2, repeated = true },
    [6] = { name = "out", form = "id", encoding = 2, repeated = true },
  },
  ["advert"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "proof", form = "size", encoding = 2 },
    [3] = { name = "head", form = "message", encoding = 2, inner = "head" },
    [4] = { name = "followers", form = "uint", encoding = 0 },
    [5] = { name = "people", form = "uint", encoding = 0 },
    [6] = { name = "knows", form = "bool", encoding = 0 },
    [7] = { name = "out", form = "bool", encoding = 0 },
    [8] = { name = "heeds", form = "bool", encoding = 0 },
    [9] = { name = "host", form = "id", encoding = 2 },
    [10] = { name = "term", form = "uint", encoding = 0 },
    [11] = { name = "admission", form = "message", encoding = 2, inner = "admission" },
    [12] = { name = "name", form = "size", encoding = 2 },
    [13] = { name = "addresses", form = "text", encoding = 2, repeated = true },
    [14] = { name = "removals", form = "message", encoding = 2, repeated = true, inner = "removal_proof" },
  },
  ["appended"] = {
    [1] = { name = "marks", form = "message", encoding = 2, repeated = true, inner = "mark" },
    [2] = { name = "receipts", form = "message", encoding = 2, inner = "direct_receipts" },
  },
  ["approval"] = {
    [1] = { name = "invite_key", form = "size", encoding = 2 },
    [2] = { name = "request", form = "size", encoding = 2 },
    [3] = { name = "admit", form = "bool", encoding = 0 },
  },
  ["base"] = {
    [1] = { name = "state", form = "message", encoding = 2, inner = "state" },
    [2] = { name = "lines", form = "message", encoding = 2, inner = "lines" },
    [3] = { name = "found", form = "message", encoding = 2, inner = "event" },
    [4] = { name = "tree", form = "size", encoding = 2 },
    [5] = { name = "welcome", form = "size", encoding = 2 },
    [6] = { name = "title", form = "message", encoding = 2, inner = "retitled" },
    [7] = { name = "read", form = "uint", encoding = 0 },
    [8] = { name = "admission", form = "message", encoding = 2, inner = "admission" },
    [9] = { name = "removals", form = "message", encoding = 2, repeated = true, inner = "removal" },
    [500] = { name = "board", form = "message", encoding = 2, repeated = true, inner = "retitled" },
    [501] = { name = "mailboxes", form = "message", encoding = 2, repeated = true, inner = "mailbox" },
  },
  ["beat"] = {
    [1] = { name = "seq", form = "uint", encoding = 0 },
    [2] = { name = "interval_ms", form = "uint", encoding = 0 },
    [3] = { name = "echo", form = "uint", encoding = 0 },
    [4] = { name = "echo_delay_us", form = "uint", encoding = 0 },
    [5] = { name = "hosting_version", form = "uint", encoding = 0 },
    [6] = { name = "hosting", form = "message", encoding = 2, repeated = true, inner = "hosting" },
  },
  ["call_presence"] = {
    [1] = { name = "role", form = "enum", encoding = 0, names = { [0] = "LEFT", [1] = "IN", [2] = "FORWARDS", [3] = "DECLINED", } },
    [2] = { name = "session", form = "uint", encoding = 0 },
    [3] = { name = "message", form = "message", encoding = 2, inner = "event_ref" },
    [4] = { name = "age_ms", form = "uint", encoding = 0 },
    [5] = { name = "answered", form = "bool", encoding = 0 },
    [6] = { name = "next_ms", form = "uint", encoding = 0 },
    [7] = { name = "device", form = "id", encoding = 2 },
    [8] = { name = "muted", form = "bool", encoding = 0 },
    [9] = { name = "picture", form = "enum", encoding = 0, names = { [0] = "NONE", [1] = "CAMERA", [2] = "SCREEN", } },
    [10] = { name = "poor", form = "bool", encoding = 0 },
    [11] = { name = "lossy", form = "bool", encoding = 0 },
    [12] = { name = "cost", form = "uint", encoding = 0 },
    [13] = { name = "hears", form = "uint", encoding = 0, repeated = true },
    [14] = { name = "last", form = "bool", encoding = 0 },
    [15] = { name = "answered_ms", form = "uint", encoding = 0 },
    [16] = { name = "pairing", form = "enum", encoding = 0, names = { [0] = "NO_PAIRS", [1] = "PAIRS_TOO", [2] = "ONLY_PAIRS", } },
    [17] = { name = "signal", form = "message", encoding = 2, inner = "call_signal" },
    [18] = { name = "signal_heard", form = "uint", encoding = 1 },
  },
  ["call_relay"] = {
    [1] = { name = "port", form = "uint", encoding = 0 },
    [2] = { name = "username", form = "size", encoding = 2 },
    [3] = { name = "password", form = "size", encoding = 2 },
    [4] = { name = "closed", form = "bool", encoding = 0 },
    [5] = { name = "over_tls", form = "bool", encoding = 0 },
  },
  ["call_signal"] = {
    [1] = { name = "id", form = "uint", encoding = 1 },
    [2] = { name = "to", form = "uint", encoding = 0 },
    [3] = { name = "round", form = "size", encoding = 2 },
    [4] = { name = "sdp", form = "size", encoding = 2 },
  },
  ["cells"] = {
    [1] = { name = "column", form = "enum", encoding = 0, names = { [0] = "ONLINE", [1] = "HELD", [2] = "READ", [3] = "UNSEEN", [4] = "LACKS_FROM", [5] = "LACKS_TO", [6] = "LACKS_EXCEPT", } },
    [2] = { name = "value", form = "uint", encoding = 0 },
    [3] = { name = "runs", form = "uint", encoding = 0, repeated = true },
  },
  ["chat"] = {
    [1] = { name = "id", form = "hash", encoding = 2 },
    [2] = { name = "position", form = "uint", encoding = 0 },
    [3] = { name = "is_closed", form = "bool", encoding = 0 },
    [4] = { name = "manifest", form = "size", encoding = 2 },
    [5] = { name = "preferences", form = "size", encoding = 2 },
    [6] = { name = "wait", form = "message", encoding = 2, inner = "move_wait" },
  },
  ["confirm_ask"] = {
    [1] = { name = "after", form = "message", encoding = 2, inner = "head" },
    [2] = { name = "last", form = "message", encoding = 2, inner = "head" },
    [3] = { name = "changes", form = "size", encoding = 2 },
  },
  ["confirmation"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "confirmation_body" },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "signature", form = "size", encoding = 2 },
  },
  ["confirmation_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "after", form = "message", encoding = 2, inner = "head" },
    [3] = { name = "last", form = "message", encoding = 2, inner = "head" },
    [4] = { name = "position", form = "uint", encoding = 0 },
    [5] = { name = "effects", form = "size", encoding = 2 },
    [6] = { name = "signed_at_ms", form = "int", encoding = 0 },
    [7] = { name = "changes", form = "size", encoding = 2 },
  },
  ["contact"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "addresses", form = "text", encoding = 2, repeated = true },
    [3] = { name = "name", form = "size", encoding = 2 },
    [4] = { name = "packed_addresses", form = "size", encoding = 2 },
    [5] = { name = "keeper", form = "bool", encoding = 0 },
    [6] = { name = "relays", form = "size", encoding = 2, repeated = true },
    [7] = { name = "votes", form = "bool", encoding = 0 },
    [8] = { name = "account", form = "id", encoding = 2 },
    [9] = { name = "wakes_guests", form = "bool", encoding = 0 },
    [10] = { name = "approval", form = "bool", encoding = 0 },
  },
  ["content"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "seq", form = "uint", encoding = 0 },
    [3] = { name = "plain", form = "size", encoding = 2 },
  },
  ["continuation"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "parent", form = "uint", encoding = 0 },
    [3] = { name = "base", form = "message", encoding = 2, inner = "head" },
    [4] = { name = "first", form = "id", encoding = 2 },
    [5] = { name = "again", form = "uint", encoding = 0 },
    [6] = { name = "heir", form = "message", encoding = 2, inner = "found" },
  },
  ["continue_ask"] = {
  },
  ["deletion"] = {
    [1] = { name = "event", form = "message", encoding = 2, inner = "event" },
    [2] = { name = "plain", form = "size", encoding = 2 },
  },
  ["deletions"] = {
    [1] = { name = "from", form = "uint", encoding = 0 },
    [2] = { name = "to", form = "uint", encoding = 0 },
    [3] = { name = "deletions", form = "message", encoding = 2, repeated = true, inner = "deletion" },
  },
  ["deletions_ask"] = {
    [1] = { name = "held", form = "message", encoding = 2, inner = "head" },
    [2] = { name = "from", form = "uint", encoding = 0 },
    [3] = { name = "aside", form = "message", encoding = 2, repeated = true, inner = "mark" },
  },
  ["device_added"] = {
    [1] = { name = "cert", form = "message", encoding = 2, inner = "device_cert" },
    [7] = { name = "account", form = "id", encoding = 2 },
  },
  ["device_ask"] = {
    [1] = { name = "proof", form = "size", encoding = 2 },
    [2] = { name = "label", form = "size", encoding = 2 },
    [3] = { name = "private_code", form = "bool", encoding = 0 },
  },
  ["device_cert"] = {
    [1] = { name = "version", form = "uint", encoding = 0 },
    [2] = { name = "account", form = "id", encoding = 2 },
    [3] = { name = "device", form = "id", encoding = 2 },
    [4] = { name = "n", form = "uint", encoding = 0 },
    [5] = { name = "signature", form = "size", encoding = 2 },
  },
  ["device_name"] = {
    [1] = { name = "cert", form = "message", encoding = 2, inner = "device_cert" },
    [2] = { name = "name", form = "size", encoding = 2 },
    [3] = { name = "at_ms", form = "int", encoding = 0 },
  },
  ["direct_receipts"] = {
    [1] = { name = "held", form = "uint", encoding = 0 },
    [2] = { name = "read", form = "uint", encoding = 0 },
    [3] = { name = "lacks", form = "message", encoding = 2, inner = "positions" },
    [4] = { name = "early", form = "message", encoding = 2, repeated = true, inner = "early_receipt" },
  },
  ["early_receipt"] = {
    [1] = { name = "author", form = "id", encoding = 2 },
    [2] = { name = "seqs", form = "message", encoding = 2, inner = "positions" },
    [3] = { name = "read", form = "uint", encoding = 0 },
    [4] = { name = "reader", form = "size", encoding = 2 },
  },
  ["entry"] = {
    [1] = { name = "line", form = "uint", encoding = 0 },
    [2] = { name = "term", form = "uint", encoding = 0 },
    [3] = { name = "log_ms", form = "int", encoding = 0 },
    [4] = { name = "event", form = "message", encoding = 2, inner = "event" },
    [5] = { name = "record", form = "message", encoding = 2, inner = "record" },
  },
  ["event"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "event_body" },
    [2] = { name = "signature", form = "size", encoding = 2 },
    [3] = { name = "payload", form = "size", encoding = 2 },
  },
  ["event_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "seq", form = "uint", encoding = 0 },
    [4] = { name = "prev", form = "hash", encoding = 2 },
    [5] = { name = "after", form = "message", encoding = 2, repeated = true, inner = "mark" },
    [6] = { name = "seen", form = "message", encoding = 2, inner = "head" },
    [7] = { name = "lamport", form = "uint", encoding = 0 },
    [8] = { name = "sent_at_ms", form = "int", encoding = 0 },
    [9] = { name = "kind", form = "enum", encoding = 0, names = { [1] = "found", [2] = "start", [3] = "commit", [4] = "leave", [5] = "invite", [6] = "revoke", [7] = "role", [8] = "profile", [9] = "settings", [10] = "keeper", [11] = "history", [12] = "approval", [16] = "message", [17] = "amend", } },
    [10] = { name = "payload_hash", form = "hash", encoding = 2 },
    [11] = { name = "content_commit", form = "size", encoding = 2 },
  },
  ["event_ref"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "seq", form = "uint", encoding = 0 },
  },
  ["events"] = {
    [1] = { name = "events", form = "message", encoding = 2, repeated = true, inner = "event" },
  },
  ["excerpt_key"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "key", form = "size", encoding = 2 },
    [3] = { name = "not_after_ms", form = "int", encoding = 0 },
    [4] = { name = "signature", form = "size", encoding = 2 },
  },
  ["fetch"] = {
    [1] = { name = "from", form = "uint", encoding = 0 },
    [3] = { name = "history", form = "bool", encoding = 0 },
  },
  ["file_answer"] = {
    [1] = { name = "list", form = "size", encoding = 2 },
    [2] = { name = "missing", form = "size", encoding = 2 },
    [300] = { name = "size", form = "uint", encoding = 0 },
    [301] = { name = "holders", form = "size", encoding = 2, repeated = true },
  },
  ["file_ask"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "file", form = "hash", encoding = 2 },
    [3] = { name = "held", form = "message", encoding = 2, inner = "files_held" },
    [300] = { name = "wanted", form = "message", encoding = 2, inner = "files_wanted" },
    [301] = { name = "confirm", form = "message", encoding = 2, inner = "confirm_ask" },
    [302] = { name = "journey", form = "message", encoding = 2, inner = "journey_ask" },
    [303] = { name = "held_changes", form = "message", encoding = 2, inner = "list_changes" },
    [304] = { name = "wanted_changes", form = "message", encoding = 2, inner = "list_changes" },
    [305] = { name = "small_files", form = "size", encoding = 2, repeated = true },
    [306] = { name = "move", form = "message", encoding = 2, inner = "move_fetch" },
    [307] = { name = "dropping", form = "size", encoding = 2, repeated = true },
  },
  ["file_wanted"] = {
    [1] = { name = "id", form = "hash", encoding = 2 },
    [2] = { name = "size", form = "uint", encoding = 0 },
    [3] = { name = "sent_s", form = "uint", encoding = 0 },
  },
  ["files_held"] = {
    [1] = { name = "files", form = "hash", encoding = 2, repeated = true },
    [300] = { name = "no_room", form = "hash", encoding = 2, repeated = true },
    [301] = { name = "dropped", form = "size", encoding = 2, repeated = true },
  },
  ["files_wanted"] = {
    [1] = { name = "files", form = "message", encoding = 2, repeated = true, inner = "file_wanted" },
  },
  ["forward"] = {
    [1] = { name = "frame", form = "size", encoding = 2 },
    [2] = { name = "signature", form = "size", encoding = 2 },
    [3] = { name = "to", form = "id", encoding = 2 },
    [4] = { name = "number", form = "uint", encoding = 0 },
  },
  ["forwarded"] = {
    [1] = { name = "number", form = "uint", encoding = 0 },
    [2] = { name = "unreached", form = "size", encoding = 2 },
  },
  ["found"] = {
    [1] = { name = "format", form = "uint", encoding = 0 },
    [2] = { name = "title", form = "size", encoding = 2 },
    [3] = { name = "suite", form = "uint", encoding = 0 },
    [4] = { name = "cert", form = "message", encoding = 2, inner = "device_cert" },
    [5] = { name = "name", form = "size", encoding = 2 },
    [6] = { name = "nonce", form = "size", encoding = 2 },
    [7] = { name = "mls", form = "size", encoding = 2 },
    [8] = { name = "addresses", form = "text", encoding = 2, repeated = true },
  },
  ["frame"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "line", form = "uint", encoding = 0 },
    [3] = { name = "raft", form = "message", encoding = 2, inner = "raft" },
    [4] = { name = "events", form = "message", encoding = 2, inner = "events" },
    [5] = { name = "settled", form = "message", encoding = 2, inner = "settled" },
    [6] = { name = "have", form = "message", encoding = 2, inner = "have" },
    [7] = { name = "fetch", form = "message", encoding = 2, inner = "fetch" },
    [8] = { name = "suspicion", form = "message", encoding = 2, inner = "suspicion" },
    [9] = { name = "lines", form = "message", encoding = 2, inner = "lines" },
    [10] = { name = "continue_ask", form = "message", encoding = 2, inner = "continue_ask" },
    [11] = { name = "latency", form = "message", encoding = 2, inner = "latency" },
    [12] = { name = "status", form = "message", encoding = 2, inner = "status" },
    [13] = { name = "goodbye", form = "message", encoding = 2, inner = "goodbye" },
    [14] = { name = "handover", form = "message", encoding = 2, inner = "handover" },
    [15] = { name = "handover_ask", form = "message", encoding = 2, inner = "handover_ask" },
    [16] = { name = "typing", form = "message", encoding = 2, inner = "typing" },
    [17] = { name = "marks", form = "message", encoding = 2, inner = "marks" },
    [18] = { name = "appended", form = "message", encoding = 2, inner = "appended" },
    [19] = { name = "keys_ask", form = "message", encoding = 2, inner = "keys_ask" },
    [20] = { name = "keys_info", form = "message", encoding = 2, inner = "keys_info" },
    [21] = { name = "rejoin", form = "message", encoding = 2, inner = "rejoin" },
    [22] = { name = "judge", form = "message", encoding = 2, inner = "judge" },
    [23] = { name = "reveal_ask", form = "message", encoding = 2, inner = "reveal_ask" },
    [24] = { name = "revealed", form = "message", encoding = 2, inner = "revealed" },
    [25] = { name = "head", form = "message", encoding = 2, inner = "signed_head" },
    [26] = { name = "knock", form = "message", encoding = 2, inner = "knock" },
    [27] = { name = "news", form = "message", encoding = 2, inner = "account_news" },
    [28] = { name = "recheck", form = "bool", encoding = 0 },
    [40] = { name = "deletions_ask", form = "message", encoding = 2, inner = "deletions_ask" },
    [41] = { name = "deletions", form = "message", encoding = 2, inner = "deletions" },
    [42] = { name = "realtime", form = "message", encoding = 2, inner = "realtime" },
    [50] = { name = "power", form = "message", encoding = 2, inner = "power" },
    [51] = { name = "power_heard", form = "message", encoding = 2, inner = "power_heard" },
    [70] = { name = "call", form = "message", encoding = 2, inner = "call_presence" },
    [80] = { name = "mailbox", form = "message", encoding = 2, inner = "mailbox" },
    [81] = { name = "offer", form = "message", encoding = 2, inner = "link" },
    [82] = { name = "ways", form = "message", encoding = 2, inner = "ways" },
    [83] = { name = "account_sync", form = "message", encoding = 2, inner = "account_sync" },
    [84] = { name = "vacancy", form = "message", encoding = 2, inner = "added_chat" },
    [85] = { name = "server", form = "message", encoding = 2, inner = "server_offer" },
    [88] = { name = "prekeys", form = "message", encoding = 2, inner = "prekeys" },
    [90] = { name = "forward", form = "message", encoding = 2, inner = "forward" },
    [91] = { name = "forwarded", form = "message", encoding = 2, inner = "forwarded" },
    [92] = { name = "hint", form = "message", encoding = 2, inner = "hint" },
  },
  ["gone_state"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "last_seq", form = "uint", encoding = 0 },
    [3] = { name = "last_hash", form = "hash", encoding = 2 },
    [4] = { name = "name", form = "size", encoding = 2 },
    [5] = { name = "index", form = "uint", encoding = 0 },
    [6] = { name = "revoked", form = "bool", encoding = 0 },
    [20] = { name = "keeper", form = "bool", encoding = 0 },
  },
  ["goodbye"] = {
  },
  ["handover"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "handover_body" },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "signature", form = "size", encoding = 2 },
  },
  ["handover_ask"] = {
    [1] = { name = "to", form = "id", encoding = 2 },
  },
  ["handover_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "line", form = "uint", encoding = 0 },
    [3] = { name = "term", form = "uint", encoding = 0 },
    [4] = { name = "to", form = "id", encoding = 2 },
    [5] = { name = "cause", form = "enum", encoding = 0, names = { [0] = "UNSTATED", [1] = "LOST", [2] = "DEPARTED", [3] = "OUTRANKED", [4] = "REQUESTED", [5] = "RESTING", [6] = "CONTINUED", } },
  },
  ["have"] = {
    [1] = { name = "head", form = "message", encoding = 2, inner = "head" },
    [2] = { name = "marks", form = "message", encoding = 2, repeated = true, inner = "mark" },
    [3] = { name = "answer", form = "bool", encoding = 0 },
    [4] = { name = "remembered", form = "uint", encoding = 0 },
    [5] = { name = "remembered_hash", form = "hash", encoding = 2 },
    [6] = { name = "remembered_head", form = "message", encoding = 2, inner = "head" },
    [7] = { name = "lines", form = "hash", encoding = 2 },
    [8] = { name = "seatless", form = "bool", encoding = 0 },
    [9] = { name = "version", form = "message", encoding = 2, inner = "version" },
    [10] = { name = "removals", form = "message", encoding = 2, repeated = true, inner = "removal_proof" },
    [11] = { name = "power", form = "message", encoding = 2, inner = "power" },
    [12] = { name = "unseen", form = "uint", encoding = 0 },
  },
  ["head"] = {
    [1] = { name = "line", form = "uint", encoding = 0 },
    [2] = { name = "index", form = "uint", encoding = 0 },
    [3] = { name = "hash", form = "hash", encoding = 2 },
  },
  ["head_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "head", form = "message", encoding = 2, inner = "head" },
    [3] = { name = "term", form = "uint", encoding = 0 },
    [4] = { name = "unsettled", form = "uint", encoding = 0 },
    [5] = { name = "seated", form = "bool", encoding = 0 },
    [6] = { name = "runs", form = "uint", encoding = 0, repeated = true },
  },
  ["held"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "held", form = "uint", encoding = 0 },
    [3] = { name = "read", form = "uint", encoding = 0 },
    [4] = { name = "unseen", form = "uint", encoding = 0 },
    [5] = { name = "lacks", form = "message", encoding = 2, inner = "positions" },
  },
  ["hint"] = {
    [1] = { name = "author", form = "id", encoding = 2 },
    [2] = { name = "app", form = "message", encoding = 2, inner = "event_ref" },
  },
  ["history_choice"] = {
    [1] = { name = "on", form = "bool", encoding = 0 },
    [2] = { name = "chosen_at", form = "uint", encoding = 0 },
  },
  ["holding"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "tag", form = "size", encoding = 2 },
    [3] = { name = "ticket", form = "message", encoding = 2, inner = "ticket" },
    [4] = { name = "account", form = "id", encoding = 2 },
  },
  ["host_record"] = {
    [1] = { name = "council", form = "id", encoding = 2, repeated = true },
    [2] = { name = "cause", form = "enum", encoding = 0, names = { [0] = "UNSTATED", [1] = "LOST", [2] = "DEPARTED", [3] = "OUTRANKED", [4] = "REQUESTED", [5] = "RESTING", [6] = "CONTINUED", } },
    [3] = { name = "wall_ms", form = "int", encoding = 0 },
    [4] = { name = "author", form = "id", encoding = 2 },
  },
  ["hosting"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "line", form = "uint", encoding = 0 },
    [3] = { name = "term", form = "uint", encoding = 0 },
    [4] = { name = "host", form = "id", encoding = 2 },
    [5] = { name = "head", form = "message", encoding = 2, inner = "head" },
    [6] = { name = "watched", form = "bool", encoding = 0 },
  },
  ["import"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "id", form = "hash", encoding = 2 },
  },
  ["import_offer"] = {
    [1] = { name = "imports", form = "message", encoding = 2, repeated = true, inner = "import" },
  },
  ["instant"] = {
    [1] = { name = "ms", form = "int", encoding = 0 },
    [2] = { name = "index", form = "uint", encoding = 0 },
  },
  ["invite_state"] = {
    [1] = { name = "invite_key", form = "size", encoding = 2 },
    [2] = { name = "author", form = "id", encoding = 2 },
    [3] = { name = "uses_left", form = "uint", encoding = 0 },
    [4] = { name = "not_after_ms", form = "int", encoding = 0 },
    [5] = { name = "history", form = "bool", encoding = 0 },
    [6] = { name = "by_setting", form = "bool", encoding = 0 },
    [7] = { name = "guest", form = "size", encoding = 2 },
    [8] = { name = "shown_from", form = "uint", encoding = 0 },
    [9] = { name = "position", form = "uint", encoding = 0 },
    [10] = { name = "guest_name", form = "size", encoding = 2 },
    [11] = { name = "lasting", form = "bool", encoding = 0 },
    [12] = { name = "approval", form = "bool", encoding = 0 },
    [13] = { name = "decisions", form = "message", encoding = 2, repeated = true, inner = "approval" },
    [20] = { name = "keeper", form = "bool", encoding = 0 },
  },
  ["join_answer"] = {
    [1] = { name = "state", form = "enum", encoding = 0, names = { [0] = "UNSPECIFIED", [1] = "KNOCKING", [2] = "WAITING", [3] = "WELCOME", [4] = "REFUSED", [5] = "REFERRED", } },
    [2] = { name = "code", form = "text", encoding = 2 },
    [3] = { name = "detail", form = "size", encoding = 2 },
    [4] = { name = "base", form = "message", encoding = 2, inner = "base" },
    [5] = { name = "contacts", form = "message", encoding = 2, repeated = true, inner = "contact" },
    [6] = { name = "chat", form = "id", encoding = 2 },
    [7] = { name = "title", form = "size", encoding = 2 },
    [8] = { name = "device", form = "id", encoding = 2 },
    [9] = { name = "suite", form = "uint", encoding = 0 },
    [10] = { name = "added", form = "message", encoding = 2, inner = "device_added" },
    [11] = { name = "advert", form = "message", encoding = 2, inner = "advert" },
    [12] = { name = "out", form = "bool", encoding = 0 },
    [13] = { name = "cert", form = "message", encoding = 2, inner = "device_cert" },
    [14] = { name = "own_voters", form = "message", encoding = 2, repeated = true, inner = "device_cert" },
    [15] = { name = "needs_own", form = "bool", encoding = 0 },
    [16] = { name = "server", form = "message", encoding = 2, inner = "server_offer" },
    [17] = { name = "awaited", form = "size", encoding = 2, repeated = true },
    [18] = { name = "needed", form = "uint", encoding = 0 },
    [19] = { name = "departure", form = "message", encoding = 2, repeated = true, inner = "event" },
    [25] = { name = "account_file", form = "size", encoding = 2 },
    [26] = { name = "holdings", form = "message", encoding = 2, repeated = true, inner = "holding" },
    [27] = { name = "shelf", form = "message", encoding = 2, inner = "shelf_stamps" },
  },
  ["join_ask"] = {
    [1] = { name = "request", form = "message", encoding = 2, inner = "join_request" },
    [2] = { name = "key_package", form = "size", encoding = 2 },
    [3] = { name = "device", form = "message", encoding = 2, inner = "device_ask" },
    [4] = { name = "returns", form = "bool", encoding = 0 },
    [5] = { name = "offer", form = "message", encoding = 2, inner = "link" },
    [6] = { name = "own", form = "message", encoding = 2, inner = "added_chat" },
    [7] = { name = "vacancy", form = "message", encoding = 2, inner = "added_chat" },
    [9] = { name = "advert", form = "message", encoding = 2, inner = "advert" },
    [10] = { name = "revocations", form = "message", encoding = 2, repeated = true, inner = "revocation" },
    [11] = { name = "began_ms", form = "int", encoding = 0 },
    [12] = { name = "serve", form = "message", encoding = 2, inner = "serve_ask" },
    [20] = { name = "account_file", form = "message", encoding = 2, inner = "account_file_ask" },
    [21] = { name = "holdings", form = "message", encoding = 2, repeated = true, inner = "holding" },
  },
  ["join_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "invite_key", form = "size", encoding = 2 },
    [3] = { name = "cert", form = "message", encoding = 2, inner = "device_cert" },
    [4] = { name = "name", form = "size", encoding = 2 },
    [5] = { name = "key_package_hash", form = "size", encoding = 2 },
    [6] = { name = "nonce", form = "size", encoding = 2 },
    [7] = { name = "not_after_ms", form = "int", encoding = 0 },
    [8] = { name = "addresses", form = "text", encoding = 2, repeated = true },
    [9] = { name = "replaces", form = "id", encoding = 2 },
    [10] = { name = "rules", form = "uint", encoding = 0 },
    [11] = { name = "prekey", form = "bool", encoding = 0 },
    [20] = { name = "keeper", form = "bool", encoding = 0 },
  },
  ["join_request"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "join_body" },
    [2] = { name = "device_signature", form = "size", encoding = 2 },
    [3] = { name = "invite_signature", form = "size", encoding = 2 },
    [4] = { name = "chat", form = "id", encoding = 2 },
    [5] = { name = "invite_key", form = "size", encoding = 2 },
  },
  ["journey_answer"] = {
    [1] = { name = "lack", form = "enum", encoding = 0, names = { [0] = "NONE", [1] = "HIDDEN", [2] = "NOT_ARRIVED", [3] = "RESTARTED", [4] = "FORGOTTEN", [5] = "DELETED", [6] = "BEFORE_YOU", [7] = "BUSY", } },
    [2] = { name = "timings", form = "message", encoding = 2, repeated = true, inner = "journey_timing" },
    [3] = { name = "since_us", form = "uint", encoding = 0 },
    [4] = { name = "permit", form = "size", encoding = 2 },
    [5] = { name = "waited_ms", form = "uint", encoding = 0 },
  },
  ["journey_ask"] = {
    [1] = { name = "message", form = "message", encoding = 2, inner = "event_ref" },
    [2] = { name = "permits", form = "message", encoding = 2, repeated = true, inner = "journey_permit" },
  },
  ["journey_permit"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "signature", form = "size", encoding = 2 },
  },
  ["journey_timing"] = {
    [1] = { name = "what", form = "uint", encoding = 0 },
    [2] = { name = "peer", form = "id", encoding = 2 },
    [3] = { name = "age_us", form = "uint", encoding = 0 },
  },
  ["judge"] = {
    [1] = { name = "event", form = "hash", encoding = 2 },
    [2] = { name = "good", form = "bool", encoding = 0 },
  },
  ["keeper_state"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "cert", form = "message", encoding = 2, inner = "device_cert" },
    [3] = { name = "name", form = "size", encoding = 2 },
    [4] = { name = "addresses", form = "text", encoding = 2, repeated = true },
    [5] = { name = "since_index", form = "uint", encoding = 0 },
    [6] = { name = "by", form = "id", encoding = 2 },
  },
  ["keys_ask"] = {
    [1] = { name = "epoch", form = "uint", encoding = 0 },
  },
  ["keys_info"] = {
    [1] = { name = "epoch", form = "uint", encoding = 0 },
    [2] = { name = "group_info", form = "size", encoding = 2 },
  },
  ["knock"] = {
    [1] = { name = "ask", form = "message", encoding = 2, inner = "join_ask" },
    [2] = { name = "address", form = "text", encoding = 2 },
  },
  ["latency"] = {
    [1] = { name = "reports", form = "message", encoding = 2, repeated = true, inner = "report" },
  },
  ["lines"] = {
    [1] = { name = "continuations", form = "message", encoding = 2, repeated = true, inner = "continuation" },
    [2] = { name = "stands", form = "message", encoding = 2, repeated = true, inner = "stand" },
  },
  ["link"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "account", form = "id", encoding = 2 },
    [3] = { name = "secret", form = "size", encoding = 2 },
    [4] = { name = "contacts", form = "message", encoding = 2, repeated = true, inner = "contact" },
    [5] = { name = "not_after_ms", form = "int", encoding = 0 },
    [6] = { name = "suite", form = "uint", encoding = 0 },
    [7] = { name = "server_tag", form = "size", encoding = 2 },
    [8] = { name = "private", form = "bool", encoding = 0 },
    [16] = { name = "prekeys", form = "size", encoding = 2, repeated = true },
  },
  ["list_changes"] = {
    [1] = { name = "rows", form = "message", encoding = 2, repeated = true, inner = "list_row" },
    [2] = { name = "sum", form = "size", encoding = 2 },
  },
  ["list_row"] = {
    [1] = { name = "file", form = "hash", encoding = 2 },
    [2] = { name = "value", form = "uint", encoding = 0 },
  },
  ["mailbox"] = {
    [1] = { name = "relays", form = "size", encoding = 2, repeated = true },
    [2] = { name = "secret", form = "size", encoding = 2 },
    [3] = { name = "week", form = "uint", encoding = 0 },
    [4] = { name = "renews", form = "bool", encoding = 0 },
    [5] = { name = "index", form = "uint", encoding = 0 },
    [6] = { name = "seen", form = "uint", encoding = 0 },
    [7] = { name = "spares", form = "size", encoding = 2, repeated = true },
    [8] = { name = "unread", form = "bool", encoding = 0 },
  },
  ["mark"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "seq", form = "uint", encoding = 0 },
    [3] = { name = "hash", form = "hash", encoding = 2 },
  },
  ["marks"] = {
    [1] = { name = "held", form = "uint", encoding = 0 },
    [2] = { name = "read", form = "uint", encoding = 0 },
    [3] = { name = "head", form = "message", encoding = 2, inner = "head" },
    [4] = { name = "wall_ms", form = "int", encoding = 0 },
    [5] = { name = "seatless", form = "bool", encoding = 0 },
    [6] = { name = "lacks_status", form = "bool", encoding = 0 },
    [60] = { name = "own_read", form = "uint", encoding = 0 },
    [61] = { name = "unseen", form = "uint", encoding = 0 },
    [62] = { name = "read_ahead", form = "message", encoding = 2, repeated = true, inner = "mark" },
    [70] = { name = "lacks", form = "message", encoding = 2, inner = "positions" },
  },
  ["member_state"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "cert", form = "message", encoding = 2, inner = "device_cert" },
    [3] = { name = "name", form = "size", encoding = 2 },
    [4] = { name = "role", form = "uint", encoding = 0 },
    [5] = { name = "since_index", form = "uint", encoding = 0 },
    [6] = { name = "since_ms", form = "int", encoding = 0 },
    [7] = { name = "last_seq", form = "uint", encoding = 0 },
    [8] = { name = "last_hash", form = "hash", encoding = 2 },
    [9] = { name = "leaving", form = "bool", encoding = 0 },
    [10] = { name = "addresses", form = "text", encoding = 2, repeated = true },
    [11] = { name = "rejoined", form = "message", encoding = 2, inner = "instant" },
    [12] = { name = "history", form = "bool", encoding = 0 },
    [13] = { name = "shown_from", form = "uint", encoding = 0 },
    [14] = { name = "since_epoch", form = "uint", encoding = 0 },
  },
  ["move_answer"] = {
    [2] = { name = "progress", form = "message", encoding = 2, repeated = true, inner = "chat" },
  },
  ["move_ask"] = {
    [1] = { name = "seed", form = "size", encoding = 2 },
    [2] = { name = "chats", form = "message", encoding = 2, repeated = true, inner = "chat" },
    [3] = { name = "finish", form = "bool", encoding = 0 },
    [4] = { name = "words_saved", form = "bool", encoding = 0 },
  },
  ["move_fetch"] = {
    [1] = { name = "copy", form = "bool", encoding = 0 },
    [2] = { name = "import", form = "size", encoding = 2 },
    [3] = { name = "value", form = "size", encoding = 2 },
  },
  ["move_wait"] = {
    [1] = { name = "title", form = "size", encoding = 2 },
    [2] = { name = "cause", form = "size", encoding = 2 },
    [3] = { name = "files", form = "uint", encoding = 0 },
    [4] = { name = "people", form = "size", encoding = 2, repeated = true },
  },
  ["origin"] = {
    [1] = { name = "state", form = "message", encoding = 2, inner = "state" },
    [2] = { name = "tree", form = "size", encoding = 2 },
  },
  ["part"] = {
    [1] = { name = "name", form = "size", encoding = 2 },
    [2] = { name = "version", form = "size", encoding = 2 },
    [3] = { name = "document", form = "size", encoding = 2 },
  },
  ["plan_record"] = {
    [1] = { name = "ranks", form = "message", encoding = 2, repeated = true, inner = "rank" },
  },
  ["positions"] = {
    [1] = { name = "from", form = "uint", encoding = 0 },
    [2] = { name = "to", form = "uint", encoding = 0 },
    [3] = { name = "except", form = "message", encoding = 2, repeated = true, inner = "positions" },
  },
  ["power"] = {
    [1] = { name = "asleep", form = "bool", encoding = 0 },
    [2] = { name = "battery", form = "bool", encoding = 0 },
    [3] = { name = "phone", form = "bool", encoding = 0 },
    [4] = { name = "drowsy", form = "bool", encoding = 0 },
    [5] = { name = "number", form = "uint", encoding = 0 },
  },
  ["power_heard"] = {
    [1] = { name = "number", form = "uint", encoding = 0 },
  },
  ["prekeys"] = {
    [1] = { name = "version", form = "size", encoding = 2 },
    [2] = { name = "devices", form = "size", encoding = 2, repeated = true },
    [3] = { name = "letters", form = "size", encoding = 2, repeated = true },
  },
  ["push_result"] = {
    [1] = { name = "outcome", form = "enum", encoding = 0, names = { [0] = "ACCEPTED", [1] = "REFUSED", [2] = "UNREACHABLE", } },
    [2] = { name = "reason", form = "size", encoding = 2 },
    [3] = { name = "at_ms", form = "int", encoding = 0 },
  },
  ["raft"] = {
    [1] = { name = "message", form = "message", encoding = 2, inner = "raft_message" },
    [2] = { name = "handover", form = "message", encoding = 2, inner = "handover" },
  },
  ["raft_conf_state"] = {
    [1] = { name = "voters", form = "uint", encoding = 0, repeated = true },
    [2] = { name = "learners", form = "uint", encoding = 0, repeated = true },
    [3] = { name = "voters_outgoing", form = "uint", encoding = 0, repeated = true },
    [4] = { name = "learners_next", form = "uint", encoding = 0, repeated = true },
    [5] = { name = "auto_leave", form = "bool", encoding = 0 },
  },
  ["raft_entry"] = {
    [1] = { name = "type", form = "enum", encoding = 0, names = { [0] = "EntryNormal", [1] = "EntryConfChange", [2] = "EntryConfChangeV2", } },
    [2] = { name = "term", form = "uint", encoding = 0 },
    [3] = { name = "index", form = "uint", encoding = 0 },
    [4] = { name = "data", form = "message", encoding = 2, inner = "entry" },
  },
  ["raft_message"] = {
    [1] = { name = "type", form = "enum", encoding = 0, names = { [0] = "MsgHup", [1] = "MsgBeat", [2] = "MsgProp", [3] = "MsgApp", [4] = "MsgAppResp", [5] = "MsgVote", [6] = "MsgVoteResp", [7] = "MsgSnap", [8] = "MsgHeartbeat", [9] = "MsgHeartbeatResp", [10] = "MsgUnreachable", [11] = "MsgSnapStatus", [12] = "MsgCheckQuorum", [13] = "MsgTransferLeader", [14] = "MsgTimeoutNow", [15] = "MsgReadIndex", [16] = "MsgReadIndexResp", [17] = "MsgPreVote", [18] = "MsgPreVoteResp", [19] = "MsgStorageAppend", [20] = "MsgStorageAppendResp", [21] = "MsgStorageApply", [22] = "MsgStorageApplyResp", [23] = "MsgForgetLeader", } },
    [2] = { name = "to", form = "uint", encoding = 0 },
    [3] = { name = "from", form = "uint", encoding = 0 },
    [4] = { name = "term", form = "uint", encoding = 0 },
    [5] = { name = "log_term", form = "uint", encoding = 0 },
    [6] = { name = "index", form = "uint", encoding = 0 },
    [7] = { name = "entries", form = "message", encoding = 2, repeated = true, inner = "raft_entry" },
    [8] = { name = "commit", form = "uint", encoding = 0 },
    [9] = { name = "snapshot", form = "message", encoding = 2, inner = "raft_snapshot" },
    [10] = { name = "reject", form = "bool", encoding = 0 },
    [11] = { name = "reject_hint", form = "uint", encoding = 0 },
    [12] = { name = "context", form = "size", encoding = 2 },
    [13] = { name = "vote", form = "uint", encoding = 0 },
    [14] = { name = "responses", form = "message", encoding = 2, repeated = true, inner = "raft_message" },
  },
  ["raft_snapshot"] = {
    [1] = { name = "data", form = "size", encoding = 2 },
    [2] = { name = "metadata", form = "message", encoding = 2, inner = "raft_snapshot_metadata" },
  },
  ["raft_snapshot_metadata"] = {
    [1] = { name = "conf_state", form = "message", encoding = 2, inner = "raft_conf_state" },
    [2] = { name = "index", form = "uint", encoding = 0 },
    [3] = { name = "term", form = "uint", encoding = 0 },
  },
  ["rank"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "score_us", form = "int", encoding = 0 },
  },
  ["realtime"] = {
    [1] = { name = "app", form = "message", encoding = 2, inner = "event_ref" },
    [2] = { name = "data", form = "size", encoding = 2 },
  },
  ["record"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "record_body" },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "signature", form = "size", encoding = 2 },
  },
  ["record_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "line", form = "uint", encoding = 0 },
    [3] = { name = "term", form = "uint", encoding = 0 },
    [4] = { name = "host", form = "message", encoding = 2, inner = "host_record" },
    [5] = { name = "plan", form = "message", encoding = 2, inner = "plan_record" },
    [6] = { name = "rules", form = "message", encoding = 2, inner = "rules_record" },
  },
  ["rejoin"] = {
    [1] = { name = "epoch", form = "uint", encoding = 0 },
    [2] = { name = "mls", form = "size", encoding = 2 },
  },
  ["removal"] = {
    [1] = { name = "device", form = "id", encoding = 2 },
    [2] = { name = "account", form = "id", encoding = 2 },
    [3] = { name = "since_index", form = "uint", encoding = 0 },
    [4] = { name = "person", form = "bool", encoding = 0 },
    [5] = { name = "by", form = "id", encoding = 2 },
    [6] = { name = "line", form = "uint", encoding = 0 },
    [7] = { name = "index", form = "uint", encoding = 0 },
    [8] = { name = "proof", form = "message", encoding = 2, inner = "removal_proof" },
    [9] = { name = "heard", form = "bool", encoding = 0 },
  },
  ["removal_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "since_index", form = "uint", encoding = 0 },
    [4] = { name = "invites", form = "size", encoding = 2, repeated = true },
    [5] = { name = "last_seq", form = "uint", encoding = 0 },
  },
  ["removal_proof"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "removal_body" },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "signature", form = "size", encoding = 2 },
  },
  ["report"] = {
    [1] = { name = "from", form = "id", encoding = 2 },
    [2] = { name = "to", form = "id", encoding = 2 },
    [3] = { name = "p50_us", form = "int", encoding = 0 },
    [4] = { name = "p95_us", form = "int", encoding = 0 },
    [5] = { name = "loss_ppm", form = "uint", encoding = 0 },
    [6] = { name = "relayed", form = "bool", encoding = 0 },
    [7] = { name = "unreachable", form = "bool", encoding = 0 },
  },
  ["retitled"] = {
    [1] = { name = "event", form = "message", encoding = 2, inner = "event" },
    [2] = { name = "plain", form = "size", encoding = 2 },
    [3] = { name = "index", form = "uint", encoding = 0 },
  },
  ["reveal_ask"] = {
    [1] = { name = "from", form = "uint", encoding = 0 },
    [2] = { name = "to", form = "uint", encoding = 0 },
    [3] = { name = "key", form = "size", encoding = 2 },
    [4] = { name = "pending", form = "message", encoding = 2, repeated = true, inner = "event_ref" },
  },
  ["revealed"] = {
    [1] = { name = "from", form = "uint", encoding = 0 },
    [2] = { name = "to", form = "uint", encoding = 0 },
    [3] = { name = "contents", form = "message", encoding = 2, repeated = true, inner = "content" },
    [4] = { name = "removals", form = "message", encoding = 2, repeated = true, inner = "removal_proof" },
    [5] = { name = "sealed", form = "size", encoding = 2 },
  },
  ["revocation"] = {
    [1] = { name = "revoked", form = "message", encoding = 2, inner = "device_cert" },
    [2] = { name = "by", form = "message", encoding = 2, inner = "device_cert" },
    [3] = { name = "signature", form = "size", encoding = 2 },
  },
  ["rules_record"] = {
    [1] = { name = "rules", form = "uint", encoding = 0 },
  },
  ["serve_ask"] = {
    [1] = { name = "link", form = "message", encoding = 2, inner = "link" },
    [2] = { name = "setup", form = "size", encoding = 2 },
  },
  ["server_offer"] = {
    [1] = { name = "origin", form = "size", encoding = 2 },
    [2] = { name = "pass", form = "size", encoding = 2 },
    [3] = { name = "serves_app", form = "bool", encoding = 0 },
    [4] = { name = "takes_chats", form = "bool", encoding = 0 },
    [10] = { name = "push_box", form = "size", encoding = 2 },
    [11] = { name = "subscription", form = "size", encoding = 2 },
    [12] = { name = "lapsed", form = "bool", encoding = 0 },
    [13] = { name = "room", form = "enum", encoding = 0, names = { [0] = "ENOUGH", [1] = "LOW", [2] = "FULL", } },
    [14] = { name = "certificate_ends_ms", form = "int", encoding = 0 },
    [15] = { name = "calls", form = "message", encoding = 2, inner = "call_relay" },
    [21] = { name = "excerpt_keys", form = "message", encoding = 2, repeated = true, inner = "excerpt_key" },
    [22] = { name = "last_push", form = "message", encoding = 2, inner = "push_result" },
    [23] = { name = "ringing", form = "message", encoding = 2, inner = "event_ref" },
    [24] = { name = "push_settings", form = "size", encoding = 2 },
  },
  ["settings"] = {
    [1] = { name = "admins_invite", form = "bool", encoding = 0 },
    [2] = { name = "disappear_after_ms", form = "int", encoding = 0 },
    [300] = { name = "copies", form = "uint", encoding = 0 },
    [301] = { name = "timer_asked_by", form = "size", encoding = 2 },
  },
  ["settled"] = {
    [1] = { name = "term", form = "uint", encoding = 0 },
    [2] = { name = "from", form = "uint", encoding = 0 },
    [3] = { name = "entries", form = "message", encoding = 2, repeated = true, inner = "settled_entry" },
    [4] = { name = "head", form = "message", encoding = 2, inner = "head" },
    [5] = { name = "last", form = "bool", encoding = 0 },
    [6] = { name = "answer", form = "bool", encoding = 0 },
    [7] = { name = "history", form = "bool", encoding = 0 },
    [8] = { name = "origin", form = "message", encoding = 2, inner = "origin" },
    [20] = { name = "signed", form = "message", encoding = 2, inner = "signed_head" },
  },
  ["settled_entry"] = {
    [1] = { name = "term", form = "uint", encoding = 0 },
    [2] = { name = "log_ms", form = "int", encoding = 0 },
    [3] = { name = "line", form = "uint", encoding = 0 },
    [4] = { name = "event", form = "message", encoding = 2, inner = "event" },
    [5] = { name = "record", form = "message", encoding = 2, inner = "record" },
    [6] = { name = "held", form = "message", encoding = 2, inner = "mark" },
    [7] = { name = "slot", form = "uint", encoding = 0 },
  },
  ["shelf_stamps"] = {
    [1] = { name = "stored_ms", form = "int", encoding = 0 },
    [2] = { name = "chosen_ms", form = "int", encoding = 0 },
  },
  ["signed_head"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "head_body" },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "signature", form = "size", encoding = 2 },
    [4] = { name = "acks", form = "message", encoding = 2, repeated = true, inner = "signed_head" },
  },
  ["sleep"] = {
    [1] = { name = "seq", form = "uint", encoding = 0 },
    [2] = { name = "ask", form = "bool", encoding = 0 },
    [3] = { name = "answer", form = "bool", encoding = 0 },
    [4] = { name = "asleep", form = "bool", encoding = 0 },
    [5] = { name = "minder", form = "enum", encoding = 0, names = { [0] = "NONE", [1] = "WANTED", [2] = "HELD", } },
    [6] = { name = "period_ms", form = "uint", encoding = 0 },
    [7] = { name = "wards", form = "uint", encoding = 5, repeated = true },
    [8] = { name = "knows", form = "bool", encoding = 0 },
    [9] = { name = "phone", form = "bool", encoding = 0 },
    [10] = { name = "battery", form = "bool", encoding = 0 },
    [11] = { name = "open", form = "bool", encoding = 0 },
    [12] = { name = "apart", form = "uint", encoding = 5, repeated = true },
    [20] = { name = "needless", form = "bool", encoding = 0 },
  },
  ["stand"] = {
    [1] = { name = "body", form = "message", encoding = 2, inner = "stand_body" },
    [2] = { name = "device", form = "id", encoding = 2 },
    [3] = { name = "signature", form = "size", encoding = 2 },
  },
  ["stand_body"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "line", form = "uint", encoding = 0 },
    [3] = { name = "n", form = "uint", encoding = 0 },
  },
  ["state"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "format", form = "uint", encoding = 0 },
    [3] = { name = "suite", form = "uint", encoding = 0 },
    [4] = { name = "title", form = "size", encoding = 2 },
    [5] = { name = "founder", form = "id", encoding = 2 },
    [6] = { name = "line", form = "uint", encoding = 0 },
    [7] = { name = "term", form = "uint", encoding = 0 },
    [8] = { name = "host", form = "id", encoding = 2 },
    [9] = { name = "index", form = "uint", encoding = 0 },
    [10] = { name = "position", form = "uint", encoding = 0 },
    [11] = { name = "hash", form = "hash", encoding = 2 },
    [12] = { name = "log_ms", form = "int", encoding = 0 },
    [13] = { name = "lamport", form = "uint", encoding = 0 },
    [14] = { name = "epoch", form = "uint", encoding = 0 },
    [15] = { name = "live", form = "bool", encoding = 0 },
    [16] = { name = "members", form = "message", encoding = 2, repeated = true, inner = "member_state" },
    [17] = { name = "gone", form = "message", encoding = 2, repeated = true, inner = "gone_state" },
    [18] = { name = "invites", form = "message", encoding = 2, repeated = true, inner = "invite_state" },
    [19] = { name = "plan", form = "message", encoding = 2, repeated = true, inner = "rank" },
    [20] = { name = "council", form = "id", encoding = 2, repeated = true },
    [21] = { name = "slot", form = "uint", encoding = 0 },
    [22] = { name = "group", form = "size", encoding = 2 },
    [23] = { name = "settings", form = "message", encoding = 2, inner = "settings" },
    [24] = { name = "refreshed", form = "message", encoding = 2, inner = "instant" },
    [28] = { name = "keepers", form = "message", encoding = 2, repeated = true, inner = "keeper_state" },
    [29] = { name = "rules", form = "uint", encoding = 0 },
    [30] = { name = "history", form = "message", encoding = 2, inner = "history_choice" },
  },
  ["status"] = {
    [1] = { name = "term", form = "uint", encoding = 0 },
    [2] = { name = "online", form = "id", encoding = 2, repeated = true },
    [3] = { name = "held", form = "message", encoding = 2, repeated = true, inner = "held" },
    [4] = { name = "reports", form = "message", encoding = 2, repeated = true, inner = "report" },
    [5] = { name = "head", form = "message", encoding = 2, inner = "signed_head" },
    [6] = { name = "asleep", form = "id", encoding = 2, repeated = true },
    [7] = { name = "delta", form = "message", encoding = 2, inner = "status_delta" },
  },
  ["status_delta"] = {
    [1] = { name = "number", form = "uint", encoding = 0 },
    [2] = { name = "after", form = "uint", encoding = 0 },
    [3] = { name = "added", form = "size", encoding = 2, repeated = true },
    [4] = { name = "cells", form = "message", encoding = 2, repeated = true, inner = "cells" },
  },
  ["suspicion"] = {
    [1] = { name = "term", form = "uint", encoding = 0 },
    [2] = { name = "suspect", form = "id", encoding = 2 },
    [3] = { name = "withdrawn", form = "bool", encoding = 0 },
  },
  ["ticket"] = {
    [1] = { name = "chat", form = "id", encoding = 2 },
    [2] = { name = "standing", form = "enum", encoding = 0, names = { [0] = "BROUGHT", [1] = "HOME", [2] = "DROPPED", } },
    [3] = { name = "decided_ms", form = "int", encoding = 0 },
    [4] = { name = "by", form = "id", encoding = 2 },
    [5] = { name = "tag", form = "size", encoding = 2 },
    [6] = { name = "mac", form = "size", encoding = 2 },
  },
  ["typing"] = {
  },
  ["version"] = {
    [1] = { name = "release", form = "uint", encoding = 0 },
    [2] = { name = "rules", form = "uint", encoding = 0 },
    [3] = { name = "needs", form = "uint", encoding = 0 },
  },
  ["ways"] = {
    [1] = { name = "addresses", form = "text", encoding = 2, repeated = true },
    [2] = { name = "seen", form = "text", encoding = 2 },
    [3] = { name = "relays", form = "bool", encoding = 0 },
    [4] = { name = "clock_ms", form = "int", encoding = 0 },
    [5] = { name = "device", form = "id", encoding = 2 },
    [6] = { name = "nat", form = "enum", encoding = 0, names = { [0] = "UNKNOWN", [1] = "EASY", [2] = "STRICT", } },
    [7] = { name = "request_ms", form = "int", encoding = 0 },
    [8] = { name = "answer_ms", form = "int", encoding = 0 },
  },
}

register()
