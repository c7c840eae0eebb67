package org.demes.app.logic;

import static org.demes.app.logic.Tests.holds;
import static org.demes.app.logic.Tests.same;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;

final class BridgeTest {
    private final Queue<String> posted = new ArrayDeque<>();
    private final Bridge.Page page = posted::add;
    private final FakeSwitches switches = new FakeSwitches();
    private final Flags flags = new Flags(new java.io.File(System.getProperty("java.io.tmpdir"), "flags"));
    private final Bridge bridge = new Bridge(name -> posted.add("picker " + name), flags, switches);

    private static final class FakeSwitches implements Bridge.Switches {
        boolean microphone;
        int choices;
        boolean mayErase;

        public void setMicrophone(boolean on) {
            microphone = on;
        }

        public void powerChosen() {
            choices++;
        }

        public boolean eraseData() {
            return mayErase;
        }
    }

    void testThePageSetsTheSwitchesAndItsMicrophoneEndsWithIt() {
        List<String> answers = new ArrayList<>();
        Bridge.Page asking = answers::add;
        bridge.connect(asking);
        for (String line : new String[] {"connected", "connected on=1", "connected", "connected on=0", "microphone on=1"}) bridge.heard(asking, line);
        same("[ok on=0, ok on=1, ok on=1, ok on=0, ok] 2 true", answers + " " + switches.choices + " " + switches.microphone);
        bridge.heard(asking, "erase");
        same(true, answers.get(5).startsWith("failed"));
        switches.mayErase = true;
        bridge.heard(asking, "erase");
        same("ok", answers.get(6));
        bridge.connect(null);
        same(false, switches.microphone);
    }

    /** A file of another app. It reads in small pieces, as a pipe does. */
    private static final class Other implements Share.File {
        final byte[] content;

        Other(byte[] content) {
            this.content = content;
        }

        public String name() {
            return "a b.png";
        }

        public String type() {
            return "image/png";
        }

        public InputStream open() {
            if (content == null) throw new SecurityException("Permission Denial");
            return new ByteArrayInputStream(content) {
                @Override
                public synchronized int read(byte[] into, int at, int count) {
                    return super.read(into, at, Math.min(count, 1_000));
                }
            };
        }
    }

    private static final class Disk extends OutputStream implements Bridge.Place {
        final StringBuilder content = new StringBuilder();
        int room = 5;
        boolean deleted;

        public OutputStream open() throws IOException {
            if (room == 0) throw new IOException("read-only");
            return this;
        }

        @Override
        public void write(int next) throws IOException {
            if (content.length() == room) throw new IOException("full");
            content.append((char) next);
        }

        public void delete() {
            deleted = true;
        }
    }

    BridgeTest() {
        bridge.connect(page);
    }

    private String ask(String request) {
        bridge.heard(page, request);
        return posted.poll();
    }

    private String offer(byte[] content) {
        bridge.offer(new Share("", Collections.singletonList(new Other(content))));
        return Line.parse(posted.remove()).get("id");
    }

    private String save(Disk disk) {
        same("picker a b.txt", ask("save name=a+b.txt"));
        bridge.chosen(disk);
        return posted.poll();
    }

    void testASharedFileArrivesWhole() throws IOException {
        byte[] content = new byte[600_001];
        new Random(1).nextBytes(content);
        same("ok", ask("open share=" + offer(content) + "&file=0"));
        ByteArrayOutputStream got = new ByteArrayOutputStream();
        int chunks = 0;
        for (String bytes; !(bytes = Line.parse(ask("read")).get("bytes")).isEmpty(); chunks++) got.write(Base64.getDecoder().decode(bytes));
        holds(Arrays.equals(content, got.toByteArray()), "the content differs");
        same(3, chunks);
    }

    void testAShareWaitsUntilAPageIsDoneWithIt() {
        Share share = new Share("hi", Collections.singletonList(new Other(null)));
        bridge.connect(null);
        bridge.offer(share);
        for (int load = 0; load < 2; load++) {
            bridge.connect(page);
            same("share id=" + share.id + "&text=hi&name=a+b.png&type=image%2Fpng", posted.poll());
        }
        same("ok", ask("done share=" + share.id));
        bridge.connect(page);
        same(null, posted.poll());
    }

    void testAnOlderShareNeitherReadsNorEndsTheNewer() {
        String older = offer(new byte[1]);
        String newer = offer(new byte[2]);
        same("failed detail=something+else+was+shared+meanwhile", ask("open share=" + older + "&file=0"));
        same("ok", ask("done share=" + older));
        same("ok", ask("open share=" + newer + "&file=0"));
    }

    void testEveryBadRequestGetsAnAnswer() {
        String share = offer(null);
        same("failed detail=Permission+Denial", ask("open share=" + share + "&file=0"));
        for (String bad : new String[] {"open share=" + share + "&file=1", "open share=" + share, "read", "write bytes=AA", "close", "what", "", null}) {
            holds(ask(bad).startsWith("failed detail="), bad);
        }
    }

    void testOnlyTheCurrentPageIsHeard() {
        bridge.connect(line -> posted.add("to the new page"));
        same(null, ask("save name=x"));
    }

    void testASavedFileStays() {
        Disk disk = new Disk();
        same("ok ok ok ok", save(disk) + " " + ask("write bytes=YWJj") + " " + ask("write bytes=ZA%3D%3D") + " " + ask("close"));
        bridge.connect(null);
        same("abcd false", disk.content + " " + disk.deleted);
    }

    void testHalfAFileIsDeleted() {
        Disk full = new Disk();
        save(full);
        same("failed detail=full", ask("write bytes=YWJjZGVm"));
        Disk left = new Disk();
        save(left);
        ask("write bytes=YWJj");
        bridge.connect(null);
        holds(full.deleted && left.deleted, "half a file stays");
    }

    void testAFileThatWasNotOpenedIsNotDeleted() {
        same("cancelled", save(null));
        Disk old = new Disk();
        old.room = 0;
        same("failed detail=read-only", save(old));
        ask("save name=x");
        bridge.connect(null);
        bridge.chosen(old);
        holds(!old.deleted && posted.isEmpty(), posted);
    }
}
