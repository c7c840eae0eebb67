// The public part of an MLS group (RFC 9420). ts-mls processes commits only as a member with secrets,
// so its codecs and tree operations are put together here.
import { varLenDataEncoder } from "ts-mls/codec/variableLength.js"
import { encode as tls } from "ts-mls/codec/tlsEncoder.js"
import { encodeCiphersuite } from "ts-mls/crypto/ciphersuite.js"
import type { Hash } from "ts-mls/crypto/hash.js"
import type { Signature } from "ts-mls/crypto/signature.js"
import { extensionsSupportedByCapabilities, type Extension } from "ts-mls/extension.js"
import { verifyFramedContentSignature } from "ts-mls/framedContent.js"
import { encodeGroupContext, type GroupContext } from "ts-mls/groupContext.js"
import { verifyGroupInfoSignature } from "ts-mls/groupInfo.js"
import { verifyKeyPackage, type KeyPackage } from "ts-mls/keyPackage.js"
import { verifyLeafNodeSignature, verifyLeafNodeSignatureKeyPackage, type LeafNode } from "ts-mls/leafNode.js"
import { decodeMlsMessage, encodeMlsMessage, type MLSMessage } from "ts-mls/message.js"
import { MlsError } from "ts-mls/mlsError.js"
import * as trees from "ts-mls/ratchetTree.js"
import { createConfirmedHash, createInterimHash } from "ts-mls/transcriptHash.js"
import { treeHashRoot } from "ts-mls/treeHash.js"
import { nodeToLeafIndex, toLeafIndex, type LeafIndex } from "ts-mls/treemath.js"
import { applyUpdatePath, type UpdatePath } from "ts-mls/updatePath.js"
import { sha256, verify } from "./crypto.js"
import { Broken, bytes, hex, need } from "./encoding.js"
import type { DeviceCert, Found, Hex } from "./messages.js"
import { checkCredential } from "./objects.js"

export interface Group {
  context: GroupContext
  tree: trees.RatchetTree
  tag: Uint8Array
  /** The certificate in each leaf, by leaf index. */
  owners: Map<number, DeviceCert>
}

export interface PublicCommit {
  next: Group
  external: boolean
  committer: DeviceCert
  /** The signature key of the new leaf; absent without a path. */
  leafKey?: Hex
  authenticatedData: Hex
  adds: { cert: DeviceCert; keyPackageHash: Hex }[]
  removes: Hex[]
}

const PREKEY_SCOPE = hex(new TextEncoder().encode("any chat"))

/** The allowed suites, and the size of their HPKE keys. Both use SHA-256 and Ed25519. */
const KEY_SIZES = new Map([[0x0001, 32], [0xf04f, 1216]])

const noSecrets = () => Promise.reject(new Error("the reader has no secrets"))
const hash: Hash = { digest: async (data) => bytes(sha256(hex(data))), mac: noSecrets, verifyMac: noSecrets }
const signature: Signature = { verify: async (k, m, s) => verify(hex(k), hex(m), hex(s)), sign: noSecrets, keygen: noSecrets }

const suiteOf = (context: GroupContext) => parseInt(hex(encodeCiphersuite(context.cipherSuite)), 16)
const distinct = (values: unknown[]) => new Set(values).size === values.length
const distinctTypes = (extensions: Extension[]) => distinct(extensions.map((e) => e.extensionType))
const keysOf = (tree: trees.RatchetTree) => tree.flatMap((node) => (node ? [hex(trees.getHpkePublicKey(node))] : []))

/** Encodes the value again, since the decoders accept trailing bytes and lengths that are not minimal. */
function decodeExactly<T>(data: Hex, decode: (b: Uint8Array, at: number) => [T, number] | undefined, encode: (value: T) => Uint8Array): T {
  try {
    const value = decode(new Uint8Array(bytes(data)), 0)?.[0]
    if (value !== undefined && hex(encode(value)) === data) return value
  } catch {}
  throw new Broken("bad MLS encoding")
}

const decodeMessage = (data: Hex) => decodeExactly<MLSMessage>(data, decodeMlsMessage, encodeMlsMessage)

function checkKey(key: Uint8Array, context: GroupContext) {
  need(key.length === KEY_SIZES.get(suiteOf(context)), "not a key of the suite")
}

async function checkLeaf(leaf: LeafNode, index: number, context: GroupContext, chat: Hex): Promise<DeviceCert> {
  const { credential, capabilities, extensions } = leaf
  need(credential.credentialType === "basic" && capabilities.credentials.includes("basic"), "no basic credential")
  need(distinctTypes(extensions) && extensionsSupportedByCapabilities(extensions, capabilities), "bad extensions in a leaf")
  checkKey(leaf.hpkePublicKey, context)
  const signed = leaf.leafNodeSource === "key_package"
    ? verifyLeafNodeSignatureKeyPackage(leaf, signature)
    : verifyLeafNodeSignature(leaf, context.groupId, index, signature)
  need(await signed, "wrong signature of a leaf")
  return checkCredential(hex(credential.identity), hex(leaf.signaturePublicKey), [chat, hex(context.groupId), ...(leaf.leafNodeSource === "key_package" ? [PREKEY_SCOPE] : [])])
}

async function checkKeyPackage(keyPackage: KeyPackage, context: GroupContext, chat: Hex) {
  const { version, cipherSuite, initKey, leafNode } = keyPackage
  need(version === context.version && cipherSuite === context.cipherSuite, "a key package of another suite")
  checkKey(initKey, context)
  need(hex(initKey) !== hex(leafNode.hpkePublicKey) && distinctTypes(keyPackage.extensions), "bad key package")
  need(await verifyKeyPackage(keyPackage, signature), "wrong signature of a key package")
  const cert = await checkLeaf(leafNode, 0, context, chat)
  return { cert, keyPackageHash: sha256(hex(encodeMlsMessage({ version, wireformat: "mls_key_package", keyPackage }))) }
}

export const encodeGroup = ({ context, tag }: Group): Hex => "01" + hex(encodeGroupContext(context)) + hex(tls(varLenDataEncoder)(tag))

export async function foundGroup(found: Found, chat: Hex): Promise<Group> {
  const message = decodeMessage(found.mls)
  need(message.wireformat === "mls_group_info", "not a GroupInfo")
  const info = message.groupInfo
  const context = info.groupContext
  need(KEY_SIZES.has(found.suite) && suiteOf(context) === found.suite, "wrong suite")
  need(context.epoch === 0n && context.extensions.length === 0 && info.confirmationTag.length === 32, "not a new group")
  need(context.groupId.length === 16 && hex(context.groupId) === found.nonce, "the nonce is not the group's id")
  const extension = info.extensions.find((e) => e.extensionType === "ratchet_tree")
  need(extension && distinctTypes(info.extensions), "no single tree")
  const tree = decodeExactly(hex(extension.extensionData), trees.decodeRatchetTree, trees.encodeRatchetTree)
  const [node] = tree
  need(tree.length === 1 && node?.nodeType === "leaf" && info.signer === 0, "not a tree of one leaf")
  need(hex(await treeHashRoot(tree, hash)) === hex(context.treeHash), "wrong tree hash")
  need(await verifyGroupInfoSignature(info, node.leaf.signaturePublicKey, signature), "wrong signature of the GroupInfo")
  return { context, tree, tag: info.confirmationTag, owners: new Map([[0, await checkLeaf(node.leaf, 0, context, chat)]]) }
}

async function mergePath(tree: trees.RatchetTree, sender: LeafIndex, path: UpdatePath, added: number[], external: boolean) {
  const steps = trees.filteredDirectPathAndCopathResolution(sender, tree)
  const expected = steps.map((step) => step.resolution.filter((node) => !added.includes(node)).length)
  need(path.nodes.map((node) => node.encryptedPathSecret.length).join() === expected.join(), "the path does not fit the tree")
  try {
    return await applyUpdatePath(tree, sender, path, hash, external)
  } catch (error) {
    throw error instanceof MlsError ? new Broken(error.message) : error
  }
}

/** Checks a commit by RFC 9420 §12.4.2 as far as no secret is needed. It leaves `group` as it is. */
export async function applyCommit(group: Group, data: Hex, chat: Hex): Promise<PublicCommit> {
  const { context } = group
  const message = decodeMessage(data)
  need(message.wireformat === "mls_public_message", "not a PublicMessage")
  const { content, auth } = message.publicMessage
  need(content.contentType === "commit" && auth.contentType === "commit", "not a commit")
  need(hex(content.groupId) === hex(context.groupId) && content.epoch === context.epoch, "another group or epoch")
  const tags = [auth.confirmationTag, ...("membershipTag" in message.publicMessage ? [message.publicMessage.membershipTag] : [])]
  need(tags.every((tag) => tag.length === 32), "a tag of another length")
  const { path } = content.commit

  const external = content.sender.senderType === "new_member_commit"
  let sender = content.sender.senderType === "member" ? toLeafIndex(content.sender.leafIndex) : undefined
  need(external || (sender !== undefined && group.owners.has(sender)), "the sender has no leaf")
  const key = sender === undefined ? path?.leafNode.signaturePublicKey : trees.getSignaturePublicKeyFromLeafIndex(group.tree, sender)
  need(key, "an external commit without a path")
  need(await verifyFramedContentSignature(key, message.wireformat, content, auth, context, signature), "wrong signature of the commit")

  const proposals = content.commit.proposals.map((p) => {
    need(p.proposalOrRefType === "proposal", "a proposal by reference")
    need(["remove", external ? "external_init" : "add"].includes(String(p.proposal.proposalType)), "a proposal that is not allowed")
    return p.proposal
  })
  need(!external || proposals.filter((p) => p.proposalType === "external_init").length === 1, "not one ExternalInit")

  let { tree } = group
  const owners = new Map(group.owners)
  const removes: Hex[] = []
  for (const proposal of proposals) {
    if (!("remove" in proposal)) continue
    const index = toLeafIndex(proposal.remove.removed)
    const owner = owners.get(index)
    need(owner && index !== sender, "a Remove of a blank leaf or of the sender")
    owners.delete(index)
    tree = owners.size > 0 ? trees.removeLeafNode(tree, index) : [undefined]
    removes.push(owner.device)
  }

  const adds: PublicCommit["adds"] = []
  const added: number[] = []
  for (const proposal of proposals) {
    if (!("add" in proposal)) continue
    const add = await checkKeyPackage(proposal.add.keyPackage, context, chat)
    const [grown, node] = trees.addLeafNode(tree, proposal.add.keyPackage.leafNode)
    tree = grown
    owners.set(nodeToLeafIndex(node), add.cert)
    adds.push(add)
    added.push(node)
  }

  const pathKeys = path ? [path.leafNode, ...path.nodes].map((node) => node.hpkePublicKey) : []
  pathKeys.forEach((pathKey) => checkKey(pathKey, context))
  need(distinct([...keysOf(tree), ...pathKeys.map(hex)]), "an encryption key is used twice")
  need(path || (adds.length > 0 && removes.length === 0), "no path")
  if (path) {
    if (sender === undefined) {
      const [grown, node] = trees.addLeafNode(tree, path.leafNode)
      tree = grown
      sender = nodeToLeafIndex(node)
    }
    const owner = await checkLeaf(path.leafNode, sender, context, chat)
    need(external || owners.get(sender)?.device === owner.device, "the leaf is replaced by another device's")
    owners.set(sender, owner)
    tree = await mergePath(tree, sender, path, added, external)
  }
  const committer = sender === undefined ? undefined : owners.get(sender)
  need(committer, "the sender has no leaf")
  need(distinct(tree.flatMap((n) => (n?.nodeType === "leaf" ? [hex(n.leaf.signaturePublicKey)] : []))), "a signature key is used twice")

  const interim = await createInterimHash(context.confirmedTranscriptHash, group.tag, hash)
  const confirmedTranscriptHash = await createConfirmedHash(interim, { wireformat: message.wireformat, content, signature: auth.signature }, hash)
  const next = { ...context, epoch: context.epoch + 1n, treeHash: await treeHashRoot(tree, hash), confirmedTranscriptHash }
  return {
    next: { context: next, tree, tag: auth.confirmationTag, owners },
    external, committer, adds, removes,
    ...(path && { leafKey: hex(path.leafNode.signaturePublicKey) }),
    authenticatedData: hex(content.authenticatedData),
  }
}
