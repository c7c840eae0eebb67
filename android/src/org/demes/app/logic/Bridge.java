package org.demes.app.logic;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Base64;

/**
 * Carries files between the page and other apps, a chunk at a time, and sets the phone's switches. The page makes one
 * request and waits for its answer (android/README.md lists them). Other apps can be slow, so all calls come from one
 * thread that is not the main one.
 */
public final class Bridge {
    /** Few round trips, and little memory. */
    private static final int CHUNK = 256 * 1024;

    public interface Page {
        void post(String line);
    }

    public interface Picker {
        /** Asks the user where to save a file. The answer is a call of `chosen`. */
        void choosePlace(String name);
    }

    public interface Switches {
        void setMicrophone(boolean on);

        /** Called after the flag STAYS_CONNECTED has changed. */
        void powerChosen();

        /** Has Android delete all data of the app, and end it. Returns false if Android refuses. */
        boolean eraseData();
    }

    /** A file of another app: a new one, or one that the user wants replaced. */
    public interface Place {
        OutputStream open() throws IOException;

        void delete();
    }

    private final Picker picker;
    private final Flags flags;
    private final Switches switches;
    private Page page;
    /** Waits until a page is done with it, so that it outlasts a restart of the node. */
    private Share share;
    private InputStream reading;
    private boolean choosing;
    private Place place;
    private OutputStream writing;

    public Bridge(Picker picker, Flags flags, Switches switches) {
        this.picker = picker;
        this.flags = flags;
        this.switches = switches;
    }

    /** Takes a new page, or null for none. What the last one left unfinished is dropped. */
    public void connect(Page next) {
        dropTransfers();
        switches.setMicrophone(false);
        page = next;
        if (page != null && share != null) page.post(share.describe().toString());
    }

    /** Offers a share in place of the last one. */
    public void offer(Share next) {
        share = next;
        if (page != null) page.post(share.describe().toString());
    }

    /** Answers a request of a page. */
    public void heard(Page from, String text) {
        if (from != page) return;
        try {
            Line answer = answer(Line.parse(text));
            if (answer != null) page.post(answer.toString());
        } catch (IOException | RuntimeException problem) { // a provider can throw anything
            fail(problem);
        }
    }

    /** Takes the place that the user has chosen, or null for none. */
    public void chosen(Place chosen) {
        if (!choosing) return; // its page is gone
        choosing = false;
        try {
            if (chosen != null) writing = chosen.open();
            place = chosen; // until it is open, it may hold what the user wanted replaced
            page.post(place == null ? "cancelled" : "ok");
        } catch (IOException | RuntimeException problem) {
            fail(problem);
        }
    }

    /** Returns null if the answer comes later. */
    private Line answer(Line request) throws IOException {
        switch (request.word) {
            case "open":
                dropTransfers();
                if (!isOffered(request)) throw new IOException("something else was shared meanwhile");
                reading = share.files.get(Integer.parseInt(request.get("file"))).open();
                break;
            case "read":
                return new Line("ok").with("bytes", Base64.getEncoder().encodeToString(read()));
            case "done":
                dropTransfers();
                if (isOffered(request)) share = null;
                break;
            case "save":
                dropTransfers();
                choosing = true;
                picker.choosePlace(request.get("name"));
                return null;
            case "write":
                opened(writing).write(Base64.getDecoder().decode(request.get("bytes")));
                break;
            case "close":
                opened(writing).close();
                writing = null;
                place = null;
                break;
            case "abort":
                dropTransfers();
                break;
            case "microphone":
                switches.setMicrophone(request.has("on"));
                break;
            case "connected":
                if (!request.get("on").isEmpty() && flags.set(Flags.Flag.STAYS_CONNECTED, request.has("on"))) switches.powerChosen();
                return new Line("ok").with("on", flags.has(Flags.Flag.STAYS_CONNECTED));
            case "erase":
                if (!switches.eraseData()) throw new IOException("Android has refused to clear the storage");
                break;
            default:
                throw new IOException("unknown request");
        }
        return new Line("ok");
    }

    private boolean isOffered(Line request) {
        return share != null && share.id.equals(request.get("share"));
    }

    /** Returns the next chunk, which is empty at the end. */
    private byte[] read() throws IOException {
        byte[] chunk = new byte[CHUNK];
        int filled = 0;
        while (filled < CHUNK) {
            int count = opened(reading).read(chunk, filled, CHUNK - filled);
            if (count < 0) break;
            filled += count;
        }
        return Arrays.copyOf(chunk, filled);
    }

    private void fail(Exception problem) {
        dropTransfers();
        page.post(new Line("failed").with("detail", problem.getMessage() == null ? problem.toString() : problem.getMessage()).toString());
    }

    /** Half a file must not pass for a whole one, so it is deleted. */
    private void dropTransfers() {
        close(reading);
        close(writing);
        if (place != null) place.delete();
        reading = null;
        writing = null;
        place = null;
        choosing = false;
    }

    private static <T> T opened(T stream) throws IOException {
        if (stream == null) throw new IOException("no file is open");
        return stream;
    }

    private static void close(Closeable stream) {
        try {
            if (stream != null) stream.close();
        } catch (IOException | RuntimeException unimportant) {
            return; // nothing of it is kept
        }
    }
}
